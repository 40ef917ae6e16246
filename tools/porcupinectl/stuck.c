// SPDX-License-Identifier: GPL-2.0-or-later
/* The stuck hand-overs of a cluster's status, as text. */
#include "tools/porcupinectl/command.h"

static json_int_t integer_of(json_t *row, const char *name)
{
	return json_integer_value(json_object_get(row, name));
}

void stuck_show(json_t *status, FILE *out)
{
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(status, "stuck_handovers"), i, row) {
		const json_int_t others = integer_of(row, "count") - 1;
		char size[24];

		fprintf(out, "stuck on %s for %lld s: %s for %s in shard %lld", text_of(row, "node"),
			integer_of(row, "age_seconds"), size_show((uint64_t)integer_of(row, "bytes"), size),
			text_of(row, "recipient"), integer_of(row, "shard"));
		if (others)
			fprintf(out, ", and %lld more", others);
		fprintf(out, ": %s\n", text_of(row, "cause"));
	}
}
