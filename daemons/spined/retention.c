// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/retention.h"

#include <errno.h>
#include <string.h>

#include <bpf/bpf.h>

#include "daemons/spined/maps.h"
#include "daemons/spined/pin.h"
#include "tools/lib/keel/cleanup.h"

static int retention_keep(uint32_t program, const struct object_map *map, size_t count)
{
	int ret = 0;

	for (size_t i = 0; i < count && !ret; i++)
		ret = pin_add(&(struct pin_key){ PIN_MAP, program, (uint32_t)i }, map[i].fd);
	return ret;
}

int retention_add(int program, struct keel_buffer *error)
{
	struct object_map map[OBJECT_MAPS_MAX];
	struct bpf_prog_info info = { 0 };
	uint32_t size = sizeof(info);
	size_t count = 0;
	int ret = bpf_obj_get_info_by_fd(program, &info, &size);

	if (!ret)
		count = maps_open_program(info.id, map);
	if (!ret && count != info.nr_map_ids) /* an access policy can withhold one */
		ret = -EACCES;
	if (!ret)
		ret = retention_keep(info.id, map, count);
	maps_close(map, count);
	if (ret) {
		keel_buffer_printf(error, "cannot pin the program's maps: %s", strerror(-ret));
		return ret;
	}
	ret = count ? pin_repair() : 0;
	if (ret)
		keel_buffer_printf(error, "cannot pin the program's maps: %s", pin_failure());
	return ret;
}

static bool array_is_empty(const struct object_map *array)
{
	uint32_t program;

	for (uint32_t slot = 0; slot < array->max_entries; slot++)
		if (!bpf_map_lookup_elem(array->fd, &slot, &program))
			return false;
	return true;
}

bool retention_is_lost(struct keel_netlink *kernel, const json_t *extension)
{
	const json_int_t program = json_integer_value(json_object_get(kernel_unbounded_handler(extension), "program"));
	const struct pin_key key = { .kind = PIN_MAP, .number = (uint32_t)program };
	struct object_map map[OBJECT_MAPS_MAX];
	json_auto_t *note = NULL;
	bool is_lost = false;
	size_t count;

	if (!program || pin_find(&key) >= 0)
		return false;
	/* Without a note it is a stock loader's, which has its own pins. */
	note = kernel_note(kernel, extension);
	if (!note)
		return false;
	count = maps_open_program(key.number, map);
	for (size_t i = 0; i < count; i++)
		is_lost |= map[i].type == BPF_MAP_TYPE_PROG_ARRAY && array_is_empty(&map[i]);
	/* The pins may only be out of sight, as under another mount. */
	if (count && !is_lost) {
		retention_keep(key.number, map, count);
		pin_repair();
	}
	maps_close(map, count);
	return is_lost;
}

static bool program_is_installed(const json_t *extensions, json_int_t program)
{
	json_t *extension;
	size_t i;

	json_array_foreach(extensions, i, extension)
		if (json_integer_value(json_object_get(kernel_unbounded_handler(extension), "program")) == program)
			return true;
	return false;
}

struct pruning {
	struct keel_netlink *kernel;
	json_t *extensions; /* NULL until the first map */
};

static bool retention_release(uint32_t program, int fd, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct pruning *pruning = arg;

	/* without the list, every pin may be needed */
	if (!pruning->extensions && kernel_extensions(pruning->kernel, 0, &pruning->extensions, &error))
		return false;
	return !program_is_installed(pruning->extensions, program);
}

void retention_prune(struct keel_netlink *kernel)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct pruning pruning = { .kernel = kernel };

	pin_prune(PIN_MAP, retention_release, &pruning, &error);
	json_decref(pruning.extensions);
}
