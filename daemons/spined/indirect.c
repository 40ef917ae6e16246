// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/indirect.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include <bpf/bpf.h>
#include <bpf/libbpf.h>

#include "daemons/spined/reference.h"
#include "tools/lib/keel/number.h"

static bool map_is_indirect(const struct bpf_map *map)
{
	const enum bpf_map_type type = bpf_map__type(map);

	return type == BPF_MAP_TYPE_PROG_ARRAY || type == BPF_MAP_TYPE_ARRAY_OF_MAPS ||
	       type == BPF_MAP_TYPE_HASH_OF_MAPS;
}

bool indirect_is_slot(const char *name)
{
	return strchr(name, '[');
}

static bool slot_is_in(const char *slot, const struct bpf_map *map)
{
	const size_t length = strlen(bpf_map__name(map));

	return bpf_map__type(map) == BPF_MAP_TYPE_PROG_ARRAY && !strncmp(slot, bpf_map__name(map), length) &&
	       slot[length] == '[';
}

/* Whether @map gets the program or map @target, or anything if that is NULL. */
static bool map_gets(const struct object_order *order, const struct bpf_map *map, const char *target)
{
	const char *name;
	json_t *value;

	json_object_foreach(order->set, name, value)
		if (slot_is_in(name, map) && (!target || !strcmp(json_string_value(value), target)))
			return true;
	return map_is_indirect(map) && reference_exists(order, bpf_map__name(map), target);
}

bool indirect_is_target(const struct object_order *order, const struct bpf_object *object,
			const struct bpf_program *program)
{
	struct bpf_map *map;

	bpf_object__for_each_map(map, object)
	{
		if (map_gets(order, map, bpf_program__name(program)))
			return true;
	}
	return false;
}

bool indirect_is_filled(const struct object_order *order, const struct bpf_map *map)
{
	return map_gets(order, map, NULL);
}

static int slot_parse_index(const char *slot, const struct bpf_map *map, uint32_t *index)
{
	const char *start = strchr(slot, '[') + 1;
	const size_t length = strcspn(start, "]");
	uint64_t number;
	char digits[16];

	if (strcmp(start + length, "]") != 0 || length >= sizeof(digits))
		return -EINVAL;
	snprintf(digits, sizeof(digits), "%.*s", (int)length, start);
	if (keel_number_parse(digits, KEEL_DECIMAL_OR_HEX, bpf_map__max_entries(map) - 1, &number))
		return -EINVAL;
	*index = (uint32_t)number;
	return 0;
}

int indirect_set(const struct bpf_object *object, const char *slot, const char *program, struct keel_buffer *error)
{
	const struct bpf_program *target = bpf_object__find_program_by_name(object, program);
	struct bpf_map *map = bpf_object__next_map(object, NULL);
	uint32_t index;
	int fd, ret;

	while (map && !slot_is_in(slot, map))
		map = bpf_object__next_map(object, map);
	if (!map) {
		keel_buffer_puts(error, "program array not found; an array variable is set as a whole");
		return -ENOENT;
	}
	if (slot_parse_index(slot, map, &index)) {
		keel_buffer_printf(error, "expected an index from 0 to %u", bpf_map__max_entries(map) - 1);
		return -EINVAL;
	}
	if (!target) {
		keel_buffer_printf(error, "program %s not found", program);
		return -ENOENT;
	}
	fd = bpf_program__fd(target);
	ret = bpf_map_update_elem(bpf_map__fd(map), &index, &fd, BPF_ANY);
	if (ret)
		keel_buffer_printf(error,
				   "the kernel refuses program %s; the programs of one array must agree in type and "
				   "in multi-buffer support (xdp.frags)",
				   program);
	return ret;
}

static bool program_uses(const struct bpf_program *program, const struct bpf_map *map)
{
	uint32_t used[OBJECT_MAPS_MAX] = { 0 };
	struct bpf_prog_info info = { .nr_map_ids = OBJECT_MAPS_MAX, .map_ids = (uintptr_t)used };
	struct bpf_map_info own = { 0 };
	uint32_t info_size = sizeof(info), own_size = sizeof(own);

	if (bpf_obj_get_info_by_fd(bpf_program__fd(program), &info, &info_size) ||
	    bpf_obj_get_info_by_fd(bpf_map__fd(map), &own, &own_size))
		return true; /* binding too much loses nothing */
	for (size_t i = 0; i < OBJECT_MAPS_MAX; i++)
		if (used[i] == own.id)
			return true;
	return false;
}

int indirect_bind(const struct bpf_object *object, const struct bpf_program *handler, struct keel_buffer *error)
{
	bool needed = false;
	struct bpf_map *map;
	unsigned count = 0;

	bpf_object__for_each_map(map, object)
	{
		needed |= map_is_indirect(map) && program_uses(handler, map);
		count++;
	}
	if (!needed)
		return 0;
	if (count > OBJECT_MAPS_MAX) {
		keel_buffer_printf(error, "the object has %u maps; the limit is %d", count, OBJECT_MAPS_MAX);
		return -E2BIG;
	}
	bpf_object__for_each_map(map, object)
	{
		const int ret = bpf_prog_bind_map(bpf_program__fd(handler), bpf_map__fd(map), NULL);

		if (ret) {
			keel_buffer_printf(error, "cannot bind map %s to the program", bpf_map__name(map));
			return ret;
		}
	}
	return 0;
}
