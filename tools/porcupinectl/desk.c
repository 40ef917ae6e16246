// SPDX-License-Identifier: GPL-2.0-or-later
/* Requests and output of the commands user search, user name, user reset and history. */
#include "tools/lib/keel/cleanup.h"
#include "tools/porcupinectl/command.h"

int word_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer words = { 0 };

	if (member_is_given(request, member))
		keel_buffer_printf(&words, "%s ", member_text(request, member));
	keel_buffer_puts(&words, text);
	return text_read(request, member, keel_buffer_text(&words), error);
}

int search_show(json_t *answer, FILE *out)
{
	json_t *row;
	size_t i;

	settings_show_warnings(answer, stderr);
	json_array_foreach(json_object_get(answer, "users"), i, row) {
		fprintf(out, "%-40s %s", text_of(row, "address"), text_of(row, "name"));
		if (*text_of(row, "alias"))
			fprintf(out, " (alias %s)", text_of(row, "alias"));
		fputc('\n', out);
	}
	json_array_foreach(json_object_get(answer, "aliases"), i, row)
		fprintf(out, "%-40s (an alias or group)\n", text_of(row, "address"));
	if (json_object_get(answer, "next"))
		fprintf(stderr, "more than %zu match: give more of the name or address\n",
			json_array_size(json_object_get(answer, "users")) +
				json_array_size(json_object_get(answer, "aliases")));
	return 0;
}

int reset_show(json_t *answer, FILE *out)
{
	char date[DATE_SIZE];

	settings_show_warnings(answer, stderr);
	fprintf(out, "this link sets the password of %s once, until %s:\n%s\n", text_of(answer, "address"),
		time_of(answer, "expires", date), text_of(answer, "url"));
	return 0;
}

int subject_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	return text_read(request, strchr(text, '@') ? "address" : "domain", text, error);
}

int history_show(json_t *answer, FILE *out)
{
	char date[DATE_SIZE];
	json_t *change;
	size_t i;

	json_array_foreach(json_object_get(answer, "changes"), i, change) {
		json_t *arguments = json_object_get(change, "arguments");

		fprintf(out, "%s  %s (%s)  %s %s", time_of(change, "time", date), text_of(change, "by"),
			text_of(change, "client"), text_of(change, "verb"), text_of(change, "object"));
		if (json_object_size(arguments)) {
			fputc(' ', out);
			json_dumpf(arguments, out, JSON_COMPACT);
		}
		fputc('\n', out);
	}
	if (!json_integer_value(json_object_get(answer, "period")))
		fputs("changes are recorded only with the setting history.period\n", stderr);
	return 0;
}
