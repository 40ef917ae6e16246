// SPDX-License-Identifier: GPL-2.0-or-later
/* The selections of the queue commands, and the output of the commands that change an account's queued mail. */
#include <errno.h>

#include "tools/porcupinectl/command.h"

/*
 * A node of an earlier release ignores "account" and "sender". It must refuse the request, and not apply it to all
 * that the operand names, so the operand does not go into a member that it knows.
 */
static int origin_fill(const struct given *given, json_t *request, struct keel_buffer *error)
{
	int ret = 0;

	if (!given->account && !given->sender)
		return 0;
	if (json_object_get(request, "entry")) {
		keel_buffer_puts(error, "an entry's number excludes --account and --sender");
		return -EINVAL;
	}
	if (json_object_get(request, "domain") &&
	    json_object_set(request, "recipient_domain", json_object_get(request, "domain")))
		return -ENOMEM;
	json_object_del(request, "domain");
	json_object_del(request, "all");
	if (given->account)
		ret = operand_set(request, "account", given->account, error);
	if (!ret && given->sender)
		ret = operand_set(request, "sender", given->sender, error);
	return ret;
}

int queue_fill_list(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	const int ret = fill_domain(given, operands, n, request, error);

	return ret ? ret : origin_fill(given, request, error);
}

int queue_fill_change(const struct given *given, char **operands, int n, json_t *request, struct keel_buffer *error)
{
	const int ret = fill_entries(given, operands, n, request, error);

	if (ret)
		return ret;
	if (!n && !given->account && !given->sender) {
		keel_buffer_puts(error, "an entry's number, a domain, all, --account or --sender is required");
		return -EINVAL;
	}
	return origin_fill(given, request, error);
}

int queue_show_destinations(json_t *answer, FILE *out)
{
	char date[DATE_SIZE], size[24];
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(answer, "destinations"), i, row) {
		fprintf(out, "%-32s %7lld entries %7lld held %10s, since %s\n", text_of(row, "domain"),
			json_integer_value(json_object_get(row, "entries")),
			json_integer_value(json_object_get(row, "held")),
			size_show((uint64_t)json_integer_value(json_object_get(row, "bytes")), size),
			time_of(row, "oldest", date));
		if (*text_of(row, "last_answer"))
			fprintf(out, "    %s\n", text_of(row, "last_answer"));
	}
	settings_show_warnings(answer, out);
	if (json_object_get(answer, "unreadable_queues"))
		fputs("some of the shards' queues cannot be read; see porcupinectl cluster status\n", out);
	return 0;
}

int queue_show_suspension(json_t *answer, FILE *out)
{
	const bool suspended = !strcmp(text_of(answer, "state"), "suspended");

	fprintf(out, "%s is %s; queue entries %s: %lld\n", text_of(answer, "address"), text_of(answer, "state"),
		suspended ? "held" : "resumed", (long long)json_integer_value(json_object_get(answer, "entries")));
	return 0;
}
