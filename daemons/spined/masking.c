// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/masking.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include <bpf/bpf.h>
#include <bpf/libbpf.h>

#include "tools/lib/keel/cleanup.h"

/* Global variables have initial values, and the verifier relies on the constant ones being frozen. */
static int variables_copy(struct bpf_map *map, int fd)
{
	const uint32_t key = 0;
	size_t size;
	const void *value = bpf_map__initial_value(map, &size);

	if (!value)
		return -EINVAL;
	if (bpf_map_update_elem(fd, &key, value, BPF_ANY))
		return -errno;
	return bpf_map__map_flags(map) & BPF_F_RDONLY_PROG && bpf_map_freeze(fd) ? -errno : 0;
}

int masking_apply(const struct bpf_object *object, struct bpf_map *map)
{
	struct bpf_map_create_opts options = { .sz = sizeof(options) };
	const enum bpf_map_type type = bpf_map__type(map);
	struct bpf_map_info info = { 0 };
	uint32_t size = sizeof(info);
	KEEL_AUTO_CLOSE int fd = -1;
	int ret;

	if ((type != BPF_MAP_TYPE_ARRAY && type != BPF_MAP_TYPE_PERCPU_ARRAY) || !bpf_map__autocreate(map))
		return 0;
	if (bpf_obj_get_info_by_fd(bpf_map__fd(map), &info, &size))
		return -errno;
	options.map_flags = info.map_flags;
	if (info.btf_id) {
		options.btf_fd = (uint32_t)bpf_object__btf_fd(object);
		options.btf_key_type_id = info.btf_key_type_id;
		options.btf_value_type_id = info.btf_value_type_id;
	}
	fd = bpf_map_create(type, info.name, info.key_size, info.value_size, info.max_entries, &options);
	if (fd < 0)
		return -errno;
	ret = bpf_map__is_internal(map) ? variables_copy(map, fd) : 0;
	if (ret)
		return ret;
	return dup3(fd, bpf_map__fd(map), O_CLOEXEC) < 0 ? -errno : 0;
}

uint64_t masking_entries(uint32_t entries)
{
	uint64_t rounded = 1;

	while (rounded < entries)
		rounded *= 2;
	return rounded;
}
