// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/keys/acme/turn.h"

#include <stdbool.h>
#include <string.h>

#define TURN_SECONDS 3 /* for a node to notice that an order is due, and to store its attempt */

static bool entry_is(const json_t *entry, const char *node)
{
	return json_is_string(entry) && !strcmp(json_string_value(entry), node);
}

int64_t acme_turn_delay(const json_t *tried, const char *node)
{
	const json_t *entry;
	size_t i;

	json_array_foreach(tried, i, entry)
		if (entry_is(entry, node))
			return (int64_t)(i + 1) * TURN_SECONDS;
	return 0;
}

json_t *acme_turn_record(const json_t *tried, const char *node)
{
	json_t *nodes = json_array(), *entry;
	size_t i;

	json_array_foreach(tried, i, entry)
		if (!entry_is(entry, node))
			json_array_append(nodes, entry);
	json_array_append_new(nodes, json_string(node));
	if (json_array_size(nodes) > ACME_TURNS_MAX)
		json_array_remove(nodes, 0);
	return nodes;
}
