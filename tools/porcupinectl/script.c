// SPDX-License-Identifier: GPL-2.0-or-later
/* The commands that manage Sieve scripts. */
#include <errno.h>
#include <limits.h>
#include <unistd.h>

#include "porcupined/mail/script/script.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/porcupinectl/command.h"

int script_file_read(const char *path, const json_t *local, struct keel_buffer *text, struct keel_buffer *error)
{
	/* "sieve get" returns a file in UTF-8 byte for byte. */
	const struct input input = {
		.path = path,
		.encoding = member_text(local, "encoding"),
		.noun = "a script",
		.max = SIEVE_SCRIPT_MAX,
		.keeps_line_ends = true,
	};

	return input_text_read(&input, text, error);
}

int script_prepare_put(json_t *request, json_t *local, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const int ret = script_file_read(member_text(local, "file") ?: "-", local, &text, error);

	return ret ? ret : text_read(request, "script", keel_buffer_text(&text), error);
}

/* The delegate follows no links, so the name of the active script is read here. */
int home_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	char path[PATH_MAX], link[PATH_MAX];
	const int ret = path_read(request, member, text, error);
	ssize_t len;

	snprintf(path, sizeof(path), "%s/.dovecot.sieve", text);
	len = readlink(path, link, sizeof(link));
	if (ret || len < 0)
		return ret;
	return json_object_set_new(request, "link", json_stringn(link, (size_t)len) ?: json_string("")) ? -ENOMEM : 0;
}

int script_show_warning(json_t *answer, FILE *out)
{
	settings_show_warnings(answer, stderr);
	if (*text_of(answer, "warning"))
		fprintf(out, "warning: %s\n", text_of(answer, "warning"));
	return 0;
}

int script_show(json_t *answer, FILE *out)
{
	fputs(text_of(answer, "script"), out);
	return 0;
}

int script_show_list(json_t *answer, FILE *out)
{
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(answer, "scripts"), i, row)
		fprintf(out, "%-40s %6lld bytes%s\n", text_of(row, "name"),
			json_integer_value(json_object_get(row, "size")),
			json_is_true(json_object_get(row, "active")) ? " active" : "");
	return 0;
}

int script_show_import(json_t *answer, FILE *out)
{
	json_t *rows = json_object_get(answer, "scripts"), *row;
	size_t i;

	if (!json_array_size(rows))
		fprintf(out, "no scripts in %s\n", text_of(answer, "path"));
	json_array_foreach(rows, i, row) {
		fprintf(out, "%s/%s%s: ", text_of(answer, "path"), text_of(row, "file"),
			json_is_true(json_object_get(row, "active")) ? " (active)" : "");
		if (*text_of(row, "error"))
			fprintf(out, "not imported: %s\n", text_of(row, "error"));
		else if (!strcmp(text_of(row, "outcome"), "exists"))
			fputs("skipped: the account has a script of that name\n", out);
		else if (json_integer_value(json_object_get(row, "adapted")))
			fputs("imported, with '/' instead of '.' in mailbox names\n", out);
		else
			fputs("imported\n", out);
		script_show_warning(row, out);
	}
	return json_integer_value(json_object_get(answer, "failed")) ? 1 : 0;
}
