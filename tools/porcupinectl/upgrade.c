// SPDX-License-Identifier: GPL-2.0-or-later
/* Output of the upgrade commands. */
#include <string.h>

#include "tools/porcupinectl/command.h"

static void waiting_show(json_t *upgrade, FILE *out)
{
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(upgrade, "waiting"), i, row)
		fprintf(out, "waiting for %s: %s\n", text_of(row, "release"), text_of(row, "feature"));
}

int upgrade_show(json_t *answer, FILE *out)
{
	json_t *nodes = json_object_get(answer, "nodes"), *row;
	const int width = column_width(nodes, "name", "NODE");
	size_t i;

	fprintf(out, "%s\n%-*s  %-5s  %s\n", text_of(answer, "summary"), width, "NODE", "STATE", "RELEASE");
	json_array_foreach(nodes, i, row)
		fprintf(out, "%-*s  %-5s  %s\n", width, text_of(row, "name"),
			json_is_true(json_object_get(row, "up")) ? "up" : "down", text_of(row, "release"));
	waiting_show(answer, out);
	return 0;
}

void upgrade_show_pending(json_t *status, FILE *out)
{
	json_t *upgrade = json_object_get(status, "upgrade");

	if (!upgrade || !strcmp(text_of(upgrade, "state"), "finished"))
		return;
	fprintf(out, "upgrade %s\n", text_of(upgrade, "summary"));
	waiting_show(upgrade, out);
}

static void differences_show(json_t *rows, const char *heading, FILE *out)
{
	const int width = column_width(rows, "name", "");
	json_t *row;
	size_t i;

	if (json_array_size(rows))
		fprintf(out, "%s\n", heading);
	json_array_foreach(rows, i, row) {
		const char *source = text_of(row, "source"), *value = text_of(row, "value");
		const char *recommended = text_of(row, "recommended");
		json_t *nodes = json_object_get(row, "nodes");

		fprintf(out, "  %-*s  %s", width, text_of(row, "name"), *value ? value : "''");
		if (!strcmp(source, "defaults")) {
			fprintf(out, " -> %s", recommended);
			names_show(nodes, " (on ", ")", out);
		} else if (!strcmp(source, "file")) {
			fprintf(out, " instead of %s", recommended);
			names_show(nodes, " (in the file of ", ")", out);
		} else {
			fprintf(out, " instead of %s (stored; porcupinectl cluster unset removes it)\n", recommended);
		}
	}
}

int upgrade_defaults_show(json_t *answer, FILE *out)
{
	const bool dry_run = json_is_true(json_object_get(answer, "dry_run"));
	json_t *changes = json_object_get(answer, "changes");

	if (!json_array_size(changes))
		fputs("No value changes.\n", out);
	differences_show(changes, dry_run ? "These values would change:" : "These values have changed:", out);
	differences_show(json_object_get(answer, "overrides"), "These explicit values override a recommendation:", out);
	names_show(json_object_get(answer, "not_compared"), "Not compared, because down or of another release: ", "",
		   out);
	if (dry_run)
		fprintf(out, "porcupinectl upgrade defaults adopts level %s on all nodes.\n", text_of(answer, "level"));
	else
		fprintf(out, "Level %s is stored for all nodes.\n", text_of(answer, "level"));
	return settings_show_change(answer, out);
}
