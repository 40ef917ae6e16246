// SPDX-License-Identifier: GPL-2.0-or-later
/* The commands of the junk filter. */
#include <sys/param.h>

#include "porcupined/filter/junk/words.h"
#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/porcupinectl/command.h"

int junk_message_read(json_t *request, const char *member, const char *path, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer message = { 0 }, encoded = { 0 };
	int ret = message_file_load(path, &message, error);

	if (!ret)
		ret = keel_base64_write(message.data, MIN(message.len, JUNK_READ_MAX), &encoded);
	if (ret)
		return ret;
	return text_read(request, member, keel_buffer_text(&encoded), error);
}

int junk_status_show(json_t *answer, FILE *out)
{
	json_t *domains = json_object_get(answer, "unfiltered_domains");
	const bool has_more = (size_t)json_integer_value(json_object_get(answer, "unfiltered_count")) >
			      json_array_size(domains);
	const size_t ignored = (size_t)json_integer_value(json_object_get(answer, "ignored_accounts"));

	fprintf(out, "%s\n", text_of(answer, "summary"));
	names_show(domains, "Domains that are not filtered: ", has_more ? " and more" : "", out);
	if (ignored)
		fprintf(out, "Accounts that were ignored, because their Junk has mail that others want: %zu\n",
			ignored);
	settings_show_warnings(answer, out);
	return 0;
}

int junk_test_show(json_t *answer, FILE *out)
{
	json_t *reason;
	size_t i;

	fprintf(out, "%s: score %.1f from %zu words; junk begins at %.1f\n",
		json_is_true(json_object_get(answer, "junk")) ? "junk" : "not junk",
		json_number_value(json_object_get(answer, "score")),
		(size_t)json_integer_value(json_object_get(answer, "words")),
		json_number_value(json_object_get(answer, "threshold")));
	json_array_foreach(json_object_get(answer, "reasons"), i, reason)
		fprintf(out, "%+7.2f  %-8s %s\n", json_number_value(json_object_get(reason, "points")),
			text_of(reason, "place"), text_of(reason, "word"));
	return 0;
}

int junk_recall_show(json_t *answer, FILE *out)
{
	const bool is_dry = json_is_true(json_object_get(answer, "dry_run"));
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(answer, "mailboxes"), i, row)
		fprintf(out, "%-36s %-6s %s\n", text_of(row, "address"),
			json_integer_value(json_object_get(row, "read")) ? "read" : "unread", text_of(row, "mailbox"));
	names_show(json_object_get(answer, "senders"), "Sent by: ", "", out);
	fprintf(out, "Copies that %s moved to Junk: %lld\n", is_dry ? "would be" : "were",
		json_integer_value(json_object_get(answer, "messages")));
	settings_show_warnings(answer, out);
	return 0;
}
