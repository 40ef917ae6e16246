// SPDX-License-Identifier: GPL-2.0-or-later
/* The commands that manage Sieve scripts. */
#include <errno.h>
#include <limits.h>
#include <unistd.h>

#include "porcupined/mail/script/script.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/credential.h"
#include "tools/porcupinectl/command.h"

int script_prepare_put(json_t *request, json_t *local, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer source = { 0 }, text = { 0 };
	const char *path = member_text(local, "file") ?: "-", *shown = strcmp(path, "-") != 0 ? path : "standard input";
	struct sieve_error syntax;
	int ret = input_read(path, SIEVE_SCRIPT_MAX, &source);

	if (ret == -EFBIG || (!ret && source.len > SIEVE_SCRIPT_MAX)) {
		keel_buffer_printf(error, "%s: a script may have at most %u KiB", shown, SIEVE_SCRIPT_MAX >> 10);
		return -EFBIG;
	}
	if (ret) {
		keel_buffer_printf(error, "cannot read %s: %s", shown, strerror(-ret));
		return ret;
	}
	ret = sieve_source_convert(&text, source.data, source.len, &syntax);
	if (ret)
		return ret;
	if (*syntax.text)
		fprintf(stderr, "warning: line %u: %s\n", syntax.line, syntax.text);
	/* The node checks the syntax. Only what JSON cannot carry is refused here. */
	if (text.len && (!keel_is_utf8(text.data, text.len) || memchr(text.data, '\0', text.len)) &&
	    script_check(text.data, text.len, &syntax) == -EBADMSG) {
		keel_buffer_printf(error, "%s: line %u: %s", shown, syntax.line, syntax.text);
		return -EINVAL;
	}
	return text_read(request, "script", keel_buffer_text(&text), error);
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
