/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The maps of an extension that is installed, by the programs that the kernel has of it. */
#ifndef SPINED_MAPS_H
#define SPINED_MAPS_H

#include <jansson.h>
#include <stddef.h>

#include "daemons/spined/object.h"

/*
 * Opens each map of @extension, one of kernel_extensions(), once; the *@n descriptors are the caller's. Returns 0, or
 * -errno if a map is missing, as an access policy can withhold it. The others are open even then.
 */
int maps_open_all(const json_t *extension, struct object_map map[OBJECT_MAPS_MAX], size_t *n);
/* The cause of an error of maps_open_all(), in words. */
const char *maps_explain_missing(int missing);
/* Opens the maps of the program with this ID, and returns how many it could open. */
size_t maps_open_program(uint32_t program, struct object_map map[OBJECT_MAPS_MAX]);
/* Whether a handler of the extension uses the map with this ID. Opens no map. */
bool maps_contain(const json_t *extension, uint32_t wanted);
/* Returns a new object for the member "maps" of a note: the names that the kernel may have cut, by map ID. */
json_t *maps_record_names(const struct object_answer *answer);
/* Gives open maps their whole names from their extension's note, which may be NULL. */
void maps_restore_names(struct object_map *map, size_t n, const json_t *note);
/* libbpf names the maps of global variables after the object, as in "extensio.bss"; users know them as ".bss". */
const char *maps_name(const struct object_map *map);
/*
 * Returns the index of the map that a user means by its whole name or the kernel's, -ENOENT or -ENOTUNIQ. If @missing,
 * the result of maps_open_all(), is an error, only a whole name is found, and any other returns that error.
 */
int maps_select(const struct object_map *map, size_t n, int missing, const char *name);
void maps_close(struct object_map *map, size_t n);
/* Opens the map of that name, which is shorter than OBJECT_MAP_CUT; its descriptor is the caller's. 0 or -errno. */
int maps_take(const json_t *extension, const char *name, struct object_map *out);
/* Fills @map, which takes the descriptor. Returns 0, or -errno and sets errno. */
int maps_describe(int fd, struct object_map *map);

#endif
