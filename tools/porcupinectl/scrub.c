// SPDX-License-Identifier: GPL-2.0-or-later
/* The figures of the continuous scrub, in the status of a node and of a cluster. */
#include <time.h>

#include "tools/porcupinectl/command.h"

static long long count_get(json_t *scrub, const char *key)
{
	return json_integer_value(json_object_get(scrub, key));
}

static void pass_show(time_t ended, FILE *out)
{
	char date[32] = "none yet";
	struct tm tm;

	if (ended && gmtime_r(&ended, &tm))
		strftime(date, sizeof(date), "%Y-%m-%d %H:%M UTC", &tm);
	fputs(date, out);
}

static void counts_show(json_t *scrub, FILE *out)
{
	fprintf(out, "%lld records repaired, %lld not repaired, %lld beyond repair", count_get(scrub, "repaired"),
		count_get(scrub, "unrepaired"), count_get(scrub, "lost"));
}

void scrub_show_node(json_t *scrub, const char *label, FILE *out)
{
	if (!json_is_object(scrub))
		return;
	fprintf(out, "%slast whole pass ", label);
	pass_show((time_t)count_get(scrub, "last_pass"), out);
	fputs("; ", out);
	counts_show(scrub, out);
	if (count_get(scrub, "lost"))
		fputs("; porcupinectl scrub names the messages, and restore --damaged replaces them", out);
	fputc('\n', out);
}

void scrub_show_cluster(json_t *status, FILE *out)
{
	json_t *nodes = json_object_get(status, "nodes"), *node;
	long long oldest = -1;
	char label[320];
	size_t i;

	if (!json_array_size(nodes))
		scrub_show_node(json_object_get(status, "scrub"), "scrub: ", out);
	json_array_foreach(nodes, i, node) {
		json_t *scrub = json_object_get(node, "scrub");

		if (json_is_object(scrub) && (oldest < 0 || count_get(scrub, "last_pass") < oldest))
			oldest = count_get(scrub, "last_pass");
		if (!count_get(scrub, "repaired") && !count_get(scrub, "unrepaired"))
			continue;
		snprintf(label, sizeof(label), "scrub on %s: ", text_of(node, "name"));
		scrub_show_node(scrub, label, out);
	}
	if (oldest <= 0)
		return;
	fputs("scrub: every node has ended a whole pass since ", out);
	pass_show((time_t)oldest, out);
	fputc('\n', out);
}
