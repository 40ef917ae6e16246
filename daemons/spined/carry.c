// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/carry.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <bpf/bpf.h>

#include "daemons/spined/indirect.h"
#include "daemons/spined/maps.h"
#include "tools/lib/keel/cleanup.h"

_Static_assert(OBJECT_MAPS_MAX <= 64, "struct object_answer has a bit for each old map");

/* ---- entries --------------------------------------------------------------------------------------------------- */

static bool type_is_array(uint32_t type)
{
	return type == BPF_MAP_TYPE_ARRAY || type == BPF_MAP_TYPE_PERCPU_ARRAY;
}

static bool type_is_devmap(uint32_t type)
{
	return type == BPF_MAP_TYPE_DEVMAP || type == BPF_MAP_TYPE_DEVMAP_HASH;
}

static bool type_is_lru(uint32_t type)
{
	return type == BPF_MAP_TYPE_LRU_HASH || type == BPF_MAP_TYPE_LRU_PERCPU_HASH;
}

static bool type_is_per_cpu(uint32_t type)
{
	return type == BPF_MAP_TYPE_PERCPU_ARRAY || type == BPF_MAP_TYPE_PERCPU_HASH ||
	       type == BPF_MAP_TYPE_LRU_PERCPU_HASH;
}

/* Other maps hold descriptors or sockets, which are not read as they are written. */
static bool map_holds_data(const struct object_map *map)
{
	if (type_is_devmap(map->type))
		return map->value_size == sizeof(uint32_t);
	if (type_is_array(map->type) || type_is_lru(map->type) || type_is_per_cpu(map->type))
		return true;
	return map->type == BPF_MAP_TYPE_HASH || map->type == BPF_MAP_TYPE_LPM_TRIE;
}

static bool bytes_are_zero(const uint8_t *bytes, size_t size)
{
	return !size || (!*bytes && !memcmp(bytes, bytes + 1, size - 1));
}

typedef int (*entry_visitor)(const void *key, const void *value, void *arg);

/* @buffer has room for a value of @size bytes, and then a key. */
static int entries_walk(const struct object_map *map, uint8_t *buffer, size_t size, entry_visitor visit, void *arg)
{
	uint8_t *value = buffer, *key = buffer + size;

	/* The old extension still runs, and deleting the current key restarts a hash map's iteration. */
	for (uint64_t steps = 0; steps <= 8ull * map->max_entries; steps++) {
		int ret = bpf_map_get_next_key(map->fd, steps ? key : NULL, key);

		if (ret)
			return ret == -ENOENT ? 0 : ret;
		ret = bpf_map_lookup_elem(map->fd, key, value);
		if (ret == -ENOENT)
			continue;
		if (!ret && !(type_is_array(map->type) && bytes_are_zero(value, size)))
			ret = visit(key, value, arg);
		if (ret)
			return ret;
	}
	return -EAGAIN;
}

/* Calls @visit until it returns nonzero, and returns that, 0 or -errno. An array's zero elements are not entries. */
static int entries_visit(const struct object_map *map, entry_visitor visit, void *arg)
{
	const size_t cpus = type_is_per_cpu(map->type) ? (size_t)libbpf_num_possible_cpus() : 1;
	const size_t size = ((map->value_size + 7ul) & ~7ul) * cpus;
	uint8_t *buffer = calloc(1, size + map->key_size);
	int ret;

	if (!buffer)
		return -ENOMEM;
	ret = entries_walk(map, buffer, size, visit, arg);
	free(buffer);
	return ret;
}

static int entry_notice(const void *key, const void *value, void *arg)
{
	return 1;
}

struct copy {
	int fd; /* of the new map */
	bool is_lru;
	uint64_t entries; /* that an LRU map must have */
};

static int entry_copy(const void *key, const void *value, void *arg)
{
	struct copy *copy = arg;
	const int ret = bpf_map_update_elem(copy->fd, key, value, copy->is_lru ? BPF_NOEXIST : BPF_ANY);

	copy->entries += !ret;
	/* A restarted iteration visits a key again. */
	return ret == -EEXIST ? 0 : ret;
}

static int entry_count(const void *key, const void *value, void *arg)
{
	uint64_t *count = arg;

	++*count;
	return 0;
}

static bool type_is_event_buffer(uint32_t type)
{
	return type == BPF_MAP_TYPE_RINGBUF || type == BPF_MAP_TYPE_PERF_EVENT_ARRAY;
}

/* A map that cannot be read may have some. Event buffers keep nothing. */
static bool map_has_entries(const struct object_map *map)
{
	if (type_is_event_buffer(map->type))
		return false;
	return !map->key_size || entries_visit(map, entry_notice, NULL);
}

/* Returns NULL, or why the entries are not all in the new map. */
static const char *entries_copy(const struct object_map *old, const struct bpf_map *map)
{
	struct copy copy = { .fd = bpf_map__fd(map), .is_lru = type_is_lru(old->type) };
	struct object_map successor = *old;
	uint64_t arrived = 0;
	int ret = entries_visit(old, entry_copy, &copy);

	if (ret == -E2BIG || ret == -ENOSPC)
		return "the new map is too small for them";
	if (ret)
		return strerror(-ret);
	if (!copy.is_lru)
		return NULL;
	/* An LRU map evicts without an error, and before it is full: each CPU has a share of the free elements. */
	successor.fd = copy.fd;
	successor.max_entries = bpf_map__max_entries(map);
	ret = entries_visit(&successor, entry_count, &arrived);
	if (ret)
		return strerror(-ret);
	return arrived < copy.entries ? "the new LRU map has evicted some; make it larger" : NULL;
}

/* ---- pairs ----------------------------------------------------------------------------------------------------- */

static bool name_fits(const struct object_map *old, const struct bpf_map *map)
{
	if (bpf_map__is_internal(map))
		return false;
	if (old->is_cut)
		return !strncmp(old->name, bpf_map__name(map), OBJECT_MAP_CUT);
	return !strcmp(old->name, bpf_map__name(map));
}

static bool layout_is_equal(const struct object_map *old, const struct bpf_map *map)
{
	return old->type == bpf_map__type(map) && old->key_size == bpf_map__key_size(map) &&
	       old->value_size == bpf_map__value_size(map);
}

bool carry_is_alike(const struct object_map *old, const struct bpf_map *map)
{
	const uint32_t implied = type_is_devmap(old->type) ? BPF_F_RDONLY_PROG : 0; /* the kernel adds it */

	if (!name_fits(old, map) || !layout_is_equal(old, map))
		return false;
	return old->max_entries == bpf_map__max_entries(map) && old->flags == (bpf_map__map_flags(map) | implied);
}

bool carry_is_lent(const struct object_answer *answer, const struct bpf_map *map)
{
	for (uint32_t i = 0; i < answer->notes; i++) {
		const struct spine_note *note = &answer->note[i];

		if (note->kind == SPINE_NOTE_SHARE && !strncmp(note->name, bpf_map__name(map), sizeof(note->name)))
			return true;
	}
	return false;
}

/* The kernel decides on an array's index mask at its creation, and root's arrays get one only if they are shared. */
bool carry_lacks_mask(const struct object_order *order, const struct object_answer *answer,
		      const struct object_map *old, const struct bpf_map *map)
{
	if (!order->trusted || !type_is_array(old->type) || old->is_lent)
		return false;
	return carry_is_lent(answer, map);
}

static struct bpf_map *successor_find(const struct bpf_object *object, const struct object_map *old)
{
	struct bpf_map *map;

	bpf_object__for_each_map(map, object)
	{
		if (name_fits(old, map))
			return map;
	}
	return NULL;
}

static bool successor_is_ambiguous(const struct bpf_object *object, const struct object_order *order,
				   const struct object_map *old, const struct bpf_map *successor)
{
	const struct bpf_map *map;

	for (size_t i = 0; i < order->olds; i++)
		if (&order->old[i] != old && name_fits(&order->old[i], successor))
			return true;
	bpf_object__for_each_map(map, object)
	{
		if (map != successor && name_fits(old, map))
			return true;
	}
	return false;
}

/* The entries of the old map at @index cannot be kept. */
static int carry_give_up(const struct object_order *order, size_t index, const char *why, struct object_answer *answer,
			 struct keel_buffer *error)
{
	answer->dropped |= 1ull << index;
	if (order->discards_maps)
		return 0;
	keel_buffer_printf(error,
			   "cannot keep the entries of map %s: %s; --discard-maps replaces the extension without them",
			   order->old[index].name, why);
	return -ENOTEMPTY;
}

const struct object_map *carry_find_pinned(const struct object_order *order, const struct bpf_map *map)
{
	for (size_t i = order->olds; i < order->olds + order->pins; i++)
		if (name_fits(&order->old[i], map))
			return &order->old[i];
	return NULL;
}

static bool map_is_pinned(const struct object_order *order, const struct object_map *old)
{
	for (size_t i = order->olds; i < order->olds + order->pins; i++)
		if (order->old[i].id == old->id)
			return true;
	return false;
}

static int carry_plan(struct bpf_object *object, const struct object_order *order, size_t index,
		      struct object_answer *answer, struct keel_buffer *error)
{
	const struct object_map *old = &order->old[index];
	struct bpf_map *map = successor_find(object, old);
	const bool is_ambiguous = map && successor_is_ambiguous(object, order, old, map);
	const bool lacks_mask = map && carry_lacks_mask(order, answer, old, map);

	/* Every compilation lays the global variables (.bss and the like) out anew, and --set fills a program array. */
	if (strchr(old->name, '.') || (map && indirect_is_filled(order, map)))
		return 0;
	if (!old->borrowed && map_is_pinned(order, old)) {
		answer->kept++;
		return 0;
	}
	if (map && carry_find_pinned(order, map)) {
		answer->renewed |= 1ull << index;
		if (!map_has_entries(old))
			return 0;
		return carry_give_up(order, index, "another map is pinned under its name", answer, error);
	}
	if (lacks_mask && old->borrowed) {
		keel_buffer_printf(error,
				   "cannot share the imported array %s: it has no index mask; "
				   "declare the share in the extension that it comes from",
				   old->name);
		return -EPERM;
	}
	if (map && !is_ambiguous && !lacks_mask && carry_is_alike(old, map)) {
		answer->kept += !old->borrowed;
		return bpf_map__reuse_fd(map, old->fd);
	}
	if (map)
		answer->renewed |= 1ull << index;
	if (map && !is_ambiguous && layout_is_equal(old, map) && map_holds_data(old)) {
		answer->copied |= 1ull << index;
		return 0;
	}
	/* Its consumer would wait on the old one for ever. */
	if (map && type_is_event_buffer(old->type))
		answer->dropped |= 1ull << index;
	if (!map_has_entries(old))
		return 0;
	if (!map)
		return carry_give_up(order, index, "the new object has no map of this name", answer, error);
	if (is_ambiguous)
		return carry_give_up(order, index, "its whole name is not known, and several maps begin like this",
				     answer, error);
	if (layout_is_equal(old, map))
		return carry_give_up(order, index, "its definition has changed, and this type cannot be copied", answer,
				     error);
	return carry_give_up(order, index, "its type, key size or value size has changed", answer, error);
}

int carry_prepare(struct bpf_object *object, const struct object_order *order, struct object_answer *answer,
		  struct keel_buffer *error)
{
	int ret = 0;

	for (size_t i = 0; i < order->olds && !ret; i++)
		ret = carry_plan(object, order, i, answer, error);
	return ret;
}

/* ---- global variables ------------------------------------------------------------------------------------------ */

struct section {
	int fd; /* of the new map, or -1 */
	uint32_t size;
};

/* Returns 1 unless the new section has this value. */
static int entry_differs(const void *key, const void *value, void *arg)
{
	const struct section *section = arg;
	KEEL_AUTO_FREE void *other = malloc(section->size);

	return !other || bpf_map_lookup_elem(section->fd, key, other) || memcmp(value, other, section->size) != 0;
}

/* Whether @old is a section of writable variables whose values the new object does not start with. */
static bool variables_are_lost(const struct bpf_object *object, const struct object_map *old)
{
	struct section section = { .fd = -1, .size = old->value_size };
	const struct bpf_map *map;

	if (!strchr(old->name, '.') || old->flags & BPF_F_RDONLY_PROG)
		return false;
	bpf_object__for_each_map(map, object)
	{
		const char *name = strchr(bpf_map__name(map), '.');

		if (name && !strcmp(name, maps_name(old)) && layout_is_equal(old, map))
			section.fd = bpf_map__fd(map);
	}
	return entries_visit(old, entry_differs, &section);
}

/* ---- after the load -------------------------------------------------------------------------------------------- */

static int names_list(const struct bpf_object *object, struct object_answer *answer)
{
	const struct bpf_map *map;
	size_t count = 0;

	bpf_object__for_each_map(map, object)
	{
		const size_t length = strlen(bpf_map__name(map));
		struct bpf_map_info info = { 0 };

		if (bpf_map__is_internal(map) || length < OBJECT_MAP_CUT || length >= OBJECT_MAP_NAME)
			continue;
		if (count == OBJECT_MAPS_MAX)
			break;
		if (bpf_obj_get_info_by_fd(bpf_map__fd(map), &info, &(uint32_t){ sizeof(info) }))
			return -errno;
		answer->map_name[count].id = info.id;
		memcpy(answer->map_name[count++].name, bpf_map__name(map), length + 1);
	}
	return 0;
}

int carry_finish(const struct bpf_object *object, const struct object_order *order, struct object_answer *answer,
		 struct keel_buffer *error)
{
	for (size_t i = 0; i < order->olds; i++) {
		const char *failure;

		if (!order->discards_maps && variables_are_lost(object, &order->old[i]))
			answer->dropped |= 1ull << i;
		if (!(answer->copied >> i & 1))
			continue;
		failure = entries_copy(&order->old[i], successor_find(object, &order->old[i]));
		if (!failure) {
			answer->kept++;
			continue;
		}
		answer->copied &= ~(1ull << i);
		if (carry_give_up(order, i, failure, answer, error))
			return -ENOTEMPTY;
	}
	return names_list(object, answer);
}
