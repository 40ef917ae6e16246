// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/porcupinectl/selection.h"

#include <string.h>

int selection_check(const json_t *request, struct keel_buffer *error)
{
	const bool has_account = member_is_given(request, "address");

	if (has_account + member_is_given(request, "domain") + member_is_given(request, "all") > 1)
		return usage_fail(error, "--domain, --account and --all exclude each other");
	if (member_is_given(request, "mailbox") && !has_account)
		return usage_fail(error, "--mailbox needs --account");
	if (member_is_given(request, "new_address") && !has_account)
		return usage_fail(error, "--as needs --account");
	if (member_is_given(request, "ids") && !has_account)
		return usage_fail(error, "--id needs --account");
	return 0;
}

const char *selection_verb(json_t *answer)
{
	return json_is_true(json_object_get(answer, "dry_run")) ? "would restore" : "restored";
}

static void account_show(json_t *row, FILE *out)
{
	const char *restored = text_of(row, "restored");
	char date[DATE_SIZE];

	fputs(text_of(row, "address"), out);
	if (json_object_get(row, "removed"))
		fprintf(out, " (removed at %s)", time_of(row, "removed", date));
	if (!strcmp(restored, "none"))
		fputs(": stays removed; --account restores it\n", out);
	else
		fprintf(out, ": %lld messages%s\n", json_integer_value(json_object_get(row, "messages")),
			strcmp(restored, "account") ? "" : ", and the account with its login and rights");
}

void selection_show(json_t *answer, FILE *out)
{
	const json_int_t unlisted = json_integer_value(json_object_get(answer, "unlisted"));
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(answer, "selected"), i, row)
		account_show(row, out);
	if (unlisted)
		fprintf(out, "%lld further accounts are not listed\n", unlisted);
	json_array_foreach(json_object_get(answer, "mailboxes"), i, row)
		fprintf(out, "%s: %lld messages%s\n", text_of(row, "name"),
			json_integer_value(json_object_get(row, "messages")),
			json_is_true(json_object_get(row, "created")) ? ", and the mailbox" : "");
	json_array_foreach(json_object_get(answer, "notes"), i, row)
		fprintf(out, "%s\n", json_string_value(row));
}
