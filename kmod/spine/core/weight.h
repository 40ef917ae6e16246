/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What large keys and values add to the weight of a call: one update of an array may copy megabytes. The text does not say which map a call is given, so it
 * pays for the dearest one of the program that it could be. Pure.
 */
#ifndef OSNC_SPINE_CORE_WEIGHT_H
#define OSNC_SPINE_CORE_WEIGHT_H

#include <linux/bpf.h>
#include <linux/types.h>

/* Work of a helper that grows with a map. */
enum spine_work {
	SPINE_WORK_FIXED,
	SPINE_WORK_ARRAY_UPDATE,
	SPINE_WORK_HASH_FIND,
	SPINE_WORK_HASH_UPDATE,
	SPINE_WORK_TRIE_FIND,
	SPINE_WORK_TRIE_UPDATE,
	SPINE_WORK_ANY_FIND,
	SPINE_WORK_ANY_UPDATE,
	SPINE_WORK_OUTPUT,  /* copies from any memory of the program's into a ring buffer */
	SPINE_WORK_RESERVE, /* fixed; but a whole ring buffer may be such memory then */
	SPINE_WORKS
};

struct spine_map_shape {
	__u32 type;                 /* enum bpf_map_type */
	__u32 key_size, value_size; /* octets */
	__u32 max_entries;          /* of a ring buffer: octets */
};

#define SPINE_SURCHARGE_MAX (1u << 20) /* more than any run may cost */

struct spine_surcharge {
	__u32 processors;      /* in: that the machine may have */
	__u32 reserves;        /* in: 1 if the program has SPINE_WORK_RESERVE */
	__u32 of[SPINE_WORKS]; /* instructions, SPINE_SURCHARGE_MAX at most; zeros at first */
};

/* Raises @surcharge to what calls cost that are given @map. */
void spine_surcharge_add(struct spine_surcharge *surcharge, const struct spine_map_shape *map);

#endif
