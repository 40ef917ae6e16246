// SPDX-License-Identifier: GPL-2.0-or-later
/* Requests and output of the commands for the cluster's settings. */
#include <string.h>

#include "porcupined/account/password.h"
#include "tools/porcupinectl/command.h"

static int secret_fill(const struct given *given, json_t *request, struct keel_buffer *error)
{
	char secret[PASSWORD_MAX];
	bool generated;
	int ret = secret_get(given, secret, &generated, error);

	if (!ret)
		ret = operand_set(request, "value", secret, error);
	password_wipe(secret, sizeof(secret));
	return ret;
}

int settings_fill(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	const int ret = operand_set(request, "name", operands[0], error);

	if (ret || n == 1)
		return ret;
	if (!strcmp(operands[1], "-"))
		return secret_fill(given, request, error);
	return operand_set(request, "value", operands[1], error);
}

void settings_show_warnings(json_t *answer, FILE *out)
{
	json_t *warning;
	size_t i;

	json_array_foreach(json_object_get(answer, "warnings"), i, warning)
		fprintf(out, "warning: %s\n", text_of(warning, "text"));
}

void names_show(json_t *names, const char *before, const char *after, FILE *out)
{
	json_t *name;
	size_t i;

	json_array_foreach(names, i, name)
		fprintf(out, "%s%s", i ? ", " : before, json_is_string(name) ? json_string_value(name) : "");
	if (json_array_size(names))
		fprintf(out, "%s\n", after);
}

int settings_show_change(json_t *answer, FILE *out)
{
	if (*text_of(answer, "note"))
		fprintf(stderr, "porcupinectl: %s\n", text_of(answer, "note"));
	settings_show_warnings(answer, stderr);
	names_show(json_object_get(answer, "restart"),
		   "The change takes effect at the next start; restart one at a time: ", "", out);
	names_show(json_object_get(answer, "unconfirmed"),
		   "Not reached yet: ", ". A node gets the change when it returns.", out);
	names_show(json_object_get(answer, "failed"), "Not applied yet: ", ". See porcupinectl cluster status.", out);
	return 0;
}

int settings_show_password(json_t *answer, FILE *out)
{
	fprintf(out, "%s\n", text_of(answer, "password"));
	return settings_show_change(answer, stderr);
}

int settings_show(json_t *answer, FILE *out)
{
	json_t *rows = json_object_get(answer, "settings"), *row;
	int width = 0;
	size_t i;

	json_array_foreach(rows, i, row)
		if (strlen(text_of(row, "name")) > (size_t)width)
			width = (int)strlen(text_of(row, "name"));
	fprintf(out, "%-*s  %-7s  %s\n", width, "SETTING", "SOURCE", "VALUE");
	json_array_foreach(rows, i, row) {
		const char *value = json_string_value(json_object_get(row, "value"));
		const char *stored = json_string_value(json_object_get(row, "stored"));

		if (!value)
			value = "(hidden)";
		fprintf(out, "%-*s  %-7s  %s", width, text_of(row, "name"), text_of(row, "source"),
			*value ? value : "''");
		if (stored && strcmp(stored, value) != 0)
			fprintf(out, " (stored: %s)", stored);
		fputc('\n', out);
	}
	settings_show_warnings(answer, out);
	return 0;
}
