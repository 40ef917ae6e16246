// SPDX-License-Identifier: GPL-2.0-or-later
/* Requests and output of the cluster commands. */
#include <errno.h>
#include <string.h>

#include "tools/porcupinectl/command.h"

int operand_set(json_t *request, const char *name, const char *text, struct keel_buffer *error)
{
	if (!json_object_set_new(request, name, json_string(text)))
		return 0;
	keel_buffer_printf(error, "the %s is not UTF-8", name);
	return -EINVAL;
}

int cluster_fill_token(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	if (given->lifetime)
		json_object_set_new(request, "lifetime", json_integer((json_int_t)given->lifetime));
	return 0;
}

int cluster_fill_join(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	const int ret = operand_set(request, "address", operands[0], error);

	return ret ? ret : operand_set(request, "token", operands[1], error);
}

int cluster_fill_remove(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	return operand_set(request, "name", operands[0], error);
}

int cluster_show_token(json_t *answer, FILE *out)
{
	fprintf(out, "%s\n", text_of(answer, "token"));
	return 0;
}

int cluster_show_status(json_t *answer, FILE *out)
{
	json_t *nodes = json_object_get(answer, "nodes"), *node;
	int width = (int)strlen("NODE");
	size_t i;

	fprintf(out, "%s\n", text_of(answer, "summary"));
	json_array_foreach(nodes, i, node)
		if ((int)strlen(text_of(node, "name")) > width)
			width = (int)strlen(text_of(node, "name"));
	if (json_array_size(nodes))
		fprintf(out, "%-*s  %-5s  %-7s  %8s  %s\n", width, "NODE", "STATE", "ROLE", "LAG", "ADDRESS");
	json_array_foreach(nodes, i, node) {
		const char *state = json_is_true(json_object_get(node, "full")) ? "full" : "up";

		fprintf(out, "%-*s  %-5s  %-7s  %8lld  %s\n", width, text_of(node, "name"),
			json_is_true(json_object_get(node, "up")) ? state : "down", text_of(node, "role"),
			(long long)json_integer_value(json_object_get(node, "lag")), text_of(node, "address"));
	}
	return 0;
}

int cluster_progress(json_t *status)
{
	const char *state = text_of(status, "state");
	json_t *node;
	size_t i;

	if (!strcmp(state, "joining") || !strcmp(state, "unavailable"))
		return 0;
	if (strcmp(state, "healthy") != 0 && strcmp(state, "degraded") != 0)
		return -1;
	json_array_foreach(json_object_get(status, "nodes"), i, node)
		if (json_is_true(json_object_get(node, "self")))
			return strcmp(text_of(node, "role"), "joining") != 0;
	return 0;
}
