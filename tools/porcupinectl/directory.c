// SPDX-License-Identifier: GPL-2.0-or-later
/* Output of the commands directory check and directory sync. */
#include "tools/porcupinectl/command.h"

static long long count_get(json_t *answer, const char *name)
{
	return json_integer_value(json_object_get(answer, name));
}

static void count_show(json_t *answer, const char *name, const char *noun, const char *after, FILE *out)
{
	const long long n = count_get(answer, name);

	fprintf(out, "%lld %s%s%s", n, noun, n == 1 ? "" : "s", after);
}

static void summary_show(json_t *answer, bool is_applied, FILE *out)
{
	count_show(answer, "users", "user", ", ", out);
	count_show(answer, "groups", "group", ": ", out);
	count_show(answer, "changed", "change", is_applied ? "" : " pending", out);
	fprintf(out, ", %lld skipped\n", count_get(answer, "skipped"));
}

/* Returns the exit status. */
static int verdict_show(json_t *answer, FILE *out)
{
	fflush(out);
	if (*text_of(answer, "error"))
		fprintf(stderr, "porcupinectl: %s\n", text_of(answer, "error"));
	return !json_is_true(json_object_get(answer, "passed"));
}

int directory_show_sync(json_t *answer, FILE *out)
{
	json_t *rows = json_object_get(answer, "changes"), *row;
	const long long all = count_get(answer, "changed") + count_get(answer, "skipped") + count_get(answer, "failed");
	size_t i;

	json_array_foreach(rows, i, row) {
		const char *error = text_of(row, "error");

		fprintf(out, "%-12s  %-32s  %s%s\n", text_of(row, "action"), text_of(row, "address"),
			*error ? "failed: " : text_of(row, "why"), error);
	}
	json_array_foreach(json_object_get(answer, "inherited"), i, row)
		fprintf(out, "%-12s  %-32s  was named before it existed, by %s (%s)\n", "note", text_of(row, "address"),
			text_of(row, "holder"), text_of(row, "kind"));
	if (all > (long long)json_array_size(rows))
		fprintf(out, "... and %lld more\n", all - (long long)json_array_size(rows));
	summary_show(answer, !json_is_true(json_object_get(answer, "dry_run")), out);
	settings_show_warnings(answer, out);
	return verdict_show(answer, out);
}

int directory_show_check(json_t *answer, FILE *out)
{
	json_t *login = json_object_get(answer, "login"), *row;
	size_t i;

	/* A server's error begins with its URL. */
	json_array_foreach(json_object_get(answer, "servers"), i, row) {
		if (json_is_true(json_object_get(row, "ok")))
			fprintf(out, "%s: ok\n", text_of(row, "url"));
		else
			fprintf(out, "%s\n", text_of(row, "error"));
	}
	if (json_object_get(answer, "users"))
		summary_show(answer, false, out);
	json_array_foreach(json_object_get(answer, "skips"), i, row)
		fprintf(out, "skipped %s: %s\n", text_of(row, "address"), text_of(row, "why"));
	if (*text_of(login, "dn"))
		fprintf(out, "%s: entry %s\n", text_of(login, "name"), text_of(login, "dn"));
	if (*text_of(login, "account"))
		fprintf(out, "%s: account %s\n", text_of(login, "name"), text_of(login, "account"));
	if (login)
		fprintf(out, "%s: %s\n", text_of(login, "name"), text_of(login, "why"));
	return verdict_show(answer, out);
}
