// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/directory/name_map.h"

#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define SLOTS_MIN 64

/* FNV-1a */
static size_t name_hash(const char *name)
{
	uint64_t hash = UINT64_C(0xcbf29ce484222325);

	for (; *name; name++)
		hash = (hash ^ (uint8_t)*name) * UINT64_C(0x100000001b3);
	return (size_t)(hash ^ hash >> 32);
}

/* Returns the name's slot, or the empty one where it belongs. */
static struct name_slot *slot_find(const struct name_map *map, const char *name)
{
	size_t i = name_hash(name) & (map->n_slots - 1);

	while (map->slots[i].name && strcmp(map->slots[i].name, name) != 0)
		i = (i + 1) & (map->n_slots - 1);
	return &map->slots[i];
}

static int map_grow(struct name_map *map)
{
	struct name_map grown = { NULL, map->n_slots ? 2 * map->n_slots : SLOTS_MIN, map->n_used };

	grown.slots = calloc(grown.n_slots, sizeof(*grown.slots));
	if (!grown.slots)
		return -ENOMEM;
	for (size_t i = 0; i < map->n_slots; i++)
		if (map->slots[i].name)
			*slot_find(&grown, map->slots[i].name) = map->slots[i];
	free(map->slots);
	*map = grown;
	return 0;
}

void *name_map_get(const struct name_map *map, const char *name)
{
	return map->n_slots ? slot_find(map, name)->value : NULL;
}

int name_map_put(struct name_map *map, const char *name, void *value)
{
	struct name_slot *slot;

	if (2 * map->n_used >= map->n_slots && map_grow(map))
		return -ENOMEM;
	slot = slot_find(map, name);
	map->n_used += !slot->name;
	*slot = (struct name_slot){ name, value };
	return 0;
}

void name_map_free(struct name_map *map)
{
	free(map->slots);
	*map = (struct name_map){ NULL };
}
