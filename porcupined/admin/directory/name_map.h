/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A hash table from texts to pointers. It borrows both. A zeroed one is empty. */
#ifndef PORCUPINED_ADMIN_DIRECTORY_NAME_MAP_H
#define PORCUPINED_ADMIN_DIRECTORY_NAME_MAP_H

#include <stddef.h>

struct name_map {
	struct name_slot {
		const char *name;
		void *value;
	} * slots;
	size_t n_slots, n_used;
};

/* Returns NULL if the name has no value. */
void *name_map_get(const struct name_map *map, const char *name);
/* Replaces the name's value; NULL removes it. Returns 0 or -ENOMEM. */
int name_map_put(struct name_map *map, const char *name, void *value);
void name_map_free(struct name_map *map);

#endif
