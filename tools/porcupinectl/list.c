// SPDX-License-Identifier: GPL-2.0-or-later
/* The commands for mailing lists. */
#include <errno.h>
#include <stdlib.h>
#include <time.h>

#include "porcupined/filter/list/list.h"
#include "porcupined/mail/value/address.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/control.h"
#include "tools/lib/keel/log.h"
#include "tools/porcupinectl/command.h"

#define FILE_MAX (16u << 20)

/* ---- requests ---- */

struct import {
	const char *path;
	json_t *addresses;
	struct keel_buffer *error;
	size_t skipped, skipped_line; /* rows without an address, and the first of them */
};

static int import_take(const char *text, size_t n, size_t line, void *arg)
{
	struct import *import = arg;
	char address[2 * ADDRESS_MAX], canonical[ADDRESS_MAX], shown[120];

	if (!n) {
		if (!import->skipped++)
			import->skipped_line = line;
		return 0;
	}
	snprintf(address, sizeof(address), "%.*s", (int)n, text);
	if (list_address_is_plain(address) && !address_parse(address, true, canonical))
		return json_array_append_new(import->addresses, json_string(address)) ? -ENOMEM : 0;
	keel_log_escape(shown, sizeof(shown), address);
	keel_buffer_printf(import->error, "%s, line %zu: %s is not a plain address (name@domain); nothing was imported",
			   import->path, line, shown);
	return -EINVAL;
}

static int import_read(struct import *import, const char *encoding)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const struct input input = { .path = import->path, .encoding = encoding, .noun = "the file", .max = FILE_MAX };
	int ret = input_text_read(&input, &text, import->error);

	if (ret == -EBADMSG)
		keel_buffer_puts(import->error, "; save a spreadsheet as CSV");
	if (ret)
		return -EINVAL;
	ret = list_file_parse((const char *)text.data, text.len, import_take, import);
	if (!ret && import->skipped)
		fprintf(stderr, "%s: skipped %zu %s without an e-mail address, first in line %zu\n", import->path,
			import->skipped, import->skipped == 1 ? "row" : "rows", import->skipped_line);
	if (ret || json_array_size(import->addresses))
		return ret;
	keel_buffer_printf(import->error, "%s has no addresses", import->path);
	return -EINVAL;
}

int members_prepare(json_t *request, json_t *local, struct keel_buffer *error)
{
	struct import import = { text_of(local, "file"), json_array(), error };
	int ret = json_object_set_new(request, "addresses", import.addresses) ? -ENOMEM : 0;

	if (!ret)
		ret = import_read(&import, member_text(local, "encoding"));
	if (ret || json_dumpb(request, NULL, 0, JSON_COMPACT) <= KEEL_CONTROL_LINE_MOST)
		return ret;
	keel_buffer_printf(error, "%s: %zu addresses exceed the limit of 1 MiB for one import; a list has at most %u",
			   import.path, json_array_size(import.addresses), LIST_MEMBERS_MAX);
	return -E2BIG;
}

/* ---- answers ---- */

static long long integer_of(json_t *object, const char *name)
{
	return json_integer_value(json_object_get(object, name));
}

int list_show(json_t *answer, FILE *out)
{
	json_t *value, *person;
	const char *name;
	size_t i;

	json_object_foreach(answer, name, value) {
		if (!strcmp(name, "ok") || !strcmp(name, "created"))
			continue;
		if (json_is_integer(value))
			fprintf(out, "%-12s %lld\n", name, json_integer_value(value));
		else if (json_string_length(value))
			fprintf(out, "%-12s %s\n", name, json_string_value(value));
		json_array_foreach(value, i, person)
			fprintf(out, "%-12s %s\n", i ? "" : name, json_string_value(person));
	}
	return 0;
}

int list_show_all(json_t *answer, FILE *out)
{
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(answer, "lists"), i, row)
		fprintf(out, "%-40s %6lld members %4lld held\n", text_of(row, "address"), integer_of(row, "members"),
			integer_of(row, "held"));
	return 0;
}

/* In the form that import reads. */
int list_show_members(json_t *answer, FILE *out)
{
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(answer, "members"), i, row)
		if (json_is_true(json_object_get(row, "suspended")))
			fprintf(out, "# %s is suspended\n", text_of(row, "address"));
		else if (integer_of(row, "bounce_days"))
			fprintf(out, "%s # days with bounces: %lld\n", text_of(row, "address"),
				integer_of(row, "bounce_days"));
		else
			fprintf(out, "%s\n", text_of(row, "address"));
	return 0;
}

int list_show_counts(json_t *answer, FILE *out)
{
	const char *name, *separator = "";
	json_t *value;

	json_object_foreach(answer, name, value)
		if (json_is_integer(value) && (!*separator || json_integer_value(value))) {
			fprintf(out, "%s%lld %s", separator, json_integer_value(value), name);
			separator = ", ";
		}
	fputc('\n', out);
	return 0;
}

int list_show_held(json_t *answer, FILE *out)
{
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(answer, "held"), i, row) {
		const time_t date = (time_t)integer_of(row, "date");
		char text[24];
		struct tm tm;

		strftime(text, sizeof(text), "%F %R", localtime_r(&date, &tm));
		if (json_object_get(row, "text"))
			fputs(text_of(row, "text"), out);
		else
			fprintf(out, "%s  %s  %-12s %s: %s\n", text_of(row, "id"), text, text_of(row, "reason"),
				text_of(row, "from"), text_of(row, "subject"));
	}
	return 0;
}
