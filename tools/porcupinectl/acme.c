// SPDX-License-Identifier: GPL-2.0-or-later
/* Output of the commands acme and certificate list. */
#include <time.h>

#include "tools/porcupinectl/command.h"

static const char *time_format(json_t *row, const char *member, char out[32])
{
	const time_t seconds = json_integer_value(json_object_get(row, member));
	struct tm fields;

	if (!seconds || !gmtime_r(&seconds, &fields))
		return "-";
	strftime(out, 32, "%Y-%m-%d %H:%M", &fields);
	return out;
}

static void rows_show(json_t *rows, FILE *out)
{
	bool has_unpublished = false, has_elsewhere = false;
	char expires[32], next[32];
	int width = 0;
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row)
		if ((int)strlen(text_of(row, "name")) > width)
			width = (int)strlen(text_of(row, "name"));
	fprintf(out, "%-*s  %-11s  %-16s  %s\n", width, "NAME", "STATE", "EXPIRES (UTC)", "NEXT ORDER");
	json_array_foreach(rows, i, row) {
		fprintf(out, "%-*s  %-11s  %-16s  %s\n", width, text_of(row, "name"), text_of(row, "state"),
			time_format(row, "not_after", expires), time_format(row, "next_order", next));
		if (*text_of(row, "error"))
			fprintf(out, "  %s\n", text_of(row, "error"));
		has_unpublished |= !strcmp(text_of(row, "state"), "unpublished");
		has_elsewhere |= !strcmp(text_of(row, "state"), "elsewhere");
	}
	if (has_elsewhere)
		fputs("A name that leads elsewhere needs no certificate here. If a proxy forwards it, add it with --name.\n",
		      out);
	if (has_unpublished)
		fputs("An unpublished name gets its certificate once it has an address in DNS.\n", out);
}

static void texts_show(json_t *answer, const char *member, const char *label, FILE *out)
{
	json_t *text;
	size_t i;

	json_array_foreach(json_object_get(answer, member), i, text)
		fprintf(out, "%s: %s\n", label, json_string_value(text));
}

int acme_show(json_t *answer, FILE *out)
{
	const long long omitted = json_integer_value(json_object_get(answer, "omitted"));

	if (!json_is_true(json_object_get(answer, "enabled"))) {
		fputs("ACME is disabled; each node serves its tls.certificate\n", out);
		return 0;
	}
	fprintf(out, "authority: %s\n", text_of(answer, "authority"));
	texts_show(answer, "names", "added", out);
	texts_show(answer, "skip", "skipped", out);
	rows_show(json_object_get(answer, "certificates"), out);
	if (omitted)
		fprintf(out, "... and %lld more\n", omitted);
	texts_show(answer, "problems", "warning", out);
	if (json_is_true(json_object_get(answer, "passed")))
		return 0;
	fputs("Failed orders are repeated; after a fix, porcupinectl acme renew repeats them now.\n", out);
	return 1;
}
