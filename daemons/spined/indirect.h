/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The programs and maps that a handler reaches through program arrays and maps of maps. For the reader only. */
#ifndef SPINED_INDIRECT_H
#define SPINED_INDIRECT_H

#include "daemons/spined/object.h"

struct bpf_map;
struct bpf_object;
struct bpf_program;

/* Whether @program goes into a program array of the object. */
bool indirect_is_target(const struct object_order *order, const struct bpf_object *object,
			const struct bpf_program *program);

/* Whether the load fills @map. An installed extension's is not reused then: it would change before the replacement. */
bool indirect_is_filled(const struct object_order *order, const struct bpf_map *map);

/* Whether this name of --set is a slot of a program array: MAP[INDEX]. */
bool indirect_is_slot(const char *name);

/* After the load, puts @program into the @slot. Returns 0, or -errno with @error. */
int indirect_set(const struct bpf_object *object, const char *slot, const char *program, struct keel_buffer *error);

/*
 * If the loaded @handler uses such a map, binds all maps of the object to it: spined and the module know an extension's
 * maps by its handlers. Returns 0, or -errno with @error.
 */
int indirect_bind(const struct bpf_object *object, const struct bpf_program *handler, struct keel_buffer *error);

#endif
