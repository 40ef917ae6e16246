// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/core/weight.h"

/* What the weights of callable.h include. */
#define KEY_OCTETS 16
#define VALUE_OCTETS 512
#define TRIE_LEVELS 32

#define TRIE_PREFIX_LENGTH 4 /* octets in front of a key's bits */

static __u64 beyond(__u64 number, __u64 included)
{
	return number > included ? number - included : 0;
}

static __u64 copying(__u64 octets)
{
	return beyond(octets, VALUE_OCTETS) / sizeof(__u64);
}

/* jhash takes about three instructions an octet, and the key is compared. */
static __u64 hashing(const struct spine_map_shape *map)
{
	return 4 * beyond(map->key_size, KEY_OCTETS);
}

/* Its owner chooses the prefixes: there may be a node at every bit, and the key is compared from its beginning at each. */
static __u64 descending(const struct spine_map_shape *map)
{
	const __u64 bits = 8 * beyond(map->key_size, TRIE_PREFIX_LENGTH);

	return beyond(bits < map->max_entries ? bits : map->max_entries, TRIE_LEVELS) * (20ull + map->key_size);
}

static void raise_to(struct spine_surcharge *surcharge, enum spine_work work, __u64 instructions)
{
	if (instructions > surcharge->of[work])
		surcharge->of[work] = instructions < SPINE_SURCHARGE_MAX ? instructions : SPINE_SURCHARGE_MAX;
}

void spine_surcharge_add(struct spine_surcharge *surcharge, const struct spine_map_shape *map)
{
	/* a new element of these is cleared for all other processors */
	const int spread = map->type == BPF_MAP_TYPE_PERCPU_HASH || map->type == BPF_MAP_TYPE_LRU_PERCPU_HASH;
	const __u64 copy = copying((__u64)map->value_size * (spread ? surcharge->processors : 1));
	__u64 find = 0;

	switch (map->type) {
	case BPF_MAP_TYPE_RINGBUF:
		if (surcharge->reserves)
			raise_to(surcharge, SPINE_WORK_OUTPUT, copying(map->max_entries));
		return;
	case BPF_MAP_TYPE_ARRAY:
	case BPF_MAP_TYPE_PERCPU_ARRAY:
		raise_to(surcharge, SPINE_WORK_ARRAY_UPDATE, copy);
		break;
	case BPF_MAP_TYPE_LPM_TRIE:
		find = descending(map);
		raise_to(surcharge, SPINE_WORK_TRIE_FIND, find);
		raise_to(surcharge, SPINE_WORK_TRIE_UPDATE, find + copy);
		break;
	default:
		find = hashing(map);
		raise_to(surcharge, SPINE_WORK_HASH_FIND, find);
		raise_to(surcharge, SPINE_WORK_HASH_UPDATE, find + copy);
		break;
	}
	raise_to(surcharge, SPINE_WORK_ANY_FIND, find);
	raise_to(surcharge, SPINE_WORK_ANY_UPDATE, find + copy);
	raise_to(surcharge, SPINE_WORK_OUTPUT, copying(map->value_size));
}
