/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Index masking against Spectre v1. The kernel applies it to an array map only if the map's creator lacks CAP_PERFMON,
 * and libbpf creates maps while it still needs that privilege to resolve kfuncs.
 */
#ifndef SPINED_MASKING_H
#define SPINED_MASKING_H

#include <stdint.h>

struct bpf_map;
struct bpf_object;
struct masking; /* a list of arrays; NULL is the empty one */

/* Adds @map if it is an array. Call it before the load, once the variables are set. Returns 0 or -ENOMEM. */
int masking_add(struct masking **list, struct bpf_map *map);

/*
 * Creates each array again with the caller's present capabilities, behind the same descriptor, which the object's
 * instructions already contain. Returns 0 or -errno.
 */
int masking_apply(const struct bpf_object *object, const struct masking *list);

void masking_free(struct masking *list);

/* The elements that the kernel allocates for a masked array of @entries. */
uint64_t masking_entries(uint32_t entries);

#endif
