/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Carries the maps of an extension over to the object that replaces it. A map with the same name and definition is
 * shared. If only the capacity or the flags differ, or an array needs an index mask that it lacks, the entries are
 * copied. Runs in the confined child only.
 */
#ifndef SPINED_CARRY_H
#define SPINED_CARRY_H

#include <bpf/libbpf.h>

#include "daemons/spined/object.h"
#include "tools/lib/keel/buffer.h"

/* Whether the object's map can be the old one itself. */
bool carry_is_alike(const struct object_map *old, const struct bpf_map *map);
/* Whether the manifest in @answer shares the map with another owner. */
bool carry_is_lent(const struct object_answer *answer, const struct bpf_map *map);
/* Whether the manifest shares the object's map, while @old is an array that may lack the index mask for that. */
bool carry_lacks_mask(const struct object_order *order, const struct object_answer *answer,
		      const struct object_map *old, const struct bpf_map *map);
/* Returns the pinned map that the object's map is to be, or NULL. */
const struct object_map *carry_find_pinned(const struct object_order *order, const struct bpf_map *map);
/* Before the load: shares maps, and plans the rest in @answer. Returns 0, or -errno with @error. */
int carry_prepare(struct bpf_object *object, const struct object_order *order, struct object_answer *answer,
		  struct keel_buffer *error);
/* After the load: copies entries, and lists the long names in @answer. Returns 0, or -errno with @error. */
int carry_finish(const struct bpf_object *object, const struct object_order *order, struct object_answer *answer,
		 struct keel_buffer *error);

#endif
