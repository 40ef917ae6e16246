// SPDX-License-Identifier: GPL-2.0-or-later
/* The output of the commands for sender lists. */
#include "tools/porcupinectl/command.h"

#define ROW_FORMAT "%-13s %-8s %-10s %-36s %-24s %s\n"

static const char *cell_get(const json_t *row, const char *key)
{
	const char *text = json_string_value(json_object_get(row, key));

	return text && *text ? text : "-";
}

static const char *note_get(const json_t *row)
{
	if (json_is_true(json_object_get(row, "soft")))
		return "soft";
	return strcmp(cell_get(row, "origin"), "correction") ? cell_get(row, "origin") : "-";
}

int sender_added_show(json_t *answer, FILE *out)
{
	const bool is_domain = !strcmp(text_of(answer, "kind"), "domain");

	fprintf(out, "%s: %s%s\n", text_of(answer, "state"), text_of(answer, "name"),
		is_domain ? " and its subdomains" : "");
	settings_show_warnings(answer, out);
	return 0;
}

int senders_show(json_t *answer, FILE *out)
{
	const json_t *rows = json_object_get(answer, "senders");

	fprintf(out, ROW_FORMAT, "ID", "STATE", "KIND", "NAME", "PROOF", "NOTE");
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);

		fprintf(out, ROW_FORMAT, cell_get(row, "id"), cell_get(row, "state"), cell_get(row, "kind"),
			cell_get(row, "name"), cell_get(row, "proof"), note_get(row));
	}
	return 0;
}
