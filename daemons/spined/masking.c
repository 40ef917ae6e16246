// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/masking.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <bpf/bpf.h>
#include <bpf/libbpf.h>

#include "tools/lib/keel/cleanup.h"

struct masking {
	struct masking *next;
	struct bpf_map *map;
	size_t saved_size;
	uint8_t saved[];
};

/*
 * Once it has created the map of a section that cannot be mapped, such as one of only static variables, libbpf 1.5
 * discards the initial values. The others must be read later: the load fills .kconfig.
 */
int masking_add(struct masking **list, struct bpf_map *map)
{
	const enum bpf_map_type type = bpf_map__type(map);
	const void *value = NULL;
	struct masking *entry;
	size_t size = 0;

	if (type != BPF_MAP_TYPE_ARRAY && type != BPF_MAP_TYPE_PERCPU_ARRAY)
		return 0;
	if (bpf_map__is_internal(map) && !(bpf_map__map_flags(map) & BPF_F_MMAPABLE))
		value = bpf_map__initial_value(map, &size);
	entry = malloc(sizeof(*entry) + size);
	if (!entry)
		return -ENOMEM;
	*entry = (struct masking){ .next = *list, .map = map, .saved_size = size };
	if (value)
		memcpy(entry->saved, value, size);
	*list = entry;
	return 0;
}

/* Global variables have initial values, and the verifier relies on the constant ones being frozen. */
static int variables_copy(const struct masking *entry, int fd)
{
	struct bpf_map *map = entry->map;
	const uint32_t key = 0;
	size_t size;
	const void *value = entry->saved_size ? entry->saved : bpf_map__initial_value(map, &size);

	if (!value)
		return -EINVAL;
	if (bpf_map_update_elem(fd, &key, value, BPF_ANY))
		return -errno;
	return bpf_map__map_flags(map) & BPF_F_RDONLY_PROG && bpf_map_freeze(fd) ? -errno : 0;
}

/* A section's name may have characters that the kernel refuses. */
static void name_build(const struct bpf_map *map, char name[BPF_OBJ_NAME_LEN])
{
	snprintf(name, BPF_OBJ_NAME_LEN, "%s", bpf_map__name(map));
	for (char *at = name; *at; at++)
		if (!isalnum((unsigned char)*at) && *at != '.')
			*at = '_';
}

/*
 * Until the load has ended, libbpf 1.5 hides the map's descriptor, but its bpf_map__reuse_fd() keeps the number. That of
 * libbpf 1.1 does not.
 */
static int descriptor_replace(struct bpf_map *map, int fd)
{
	const int number = bpf_map__fd(map);

	if (number < 0)
		return bpf_map__reuse_fd(map, fd);
	return dup3(fd, number, O_CLOEXEC) < 0 ? -errno : 0;
}

static int map_recreate(const struct bpf_object *object, const struct masking *entry)
{
	struct bpf_map *map = entry->map;
	struct bpf_map_create_opts options = { .sz = sizeof(options), .map_flags = bpf_map__map_flags(map) };
	char name[BPF_OBJ_NAME_LEN];
	KEEL_AUTO_CLOSE int fd = -1;
	int ret;

	if (!bpf_map__autocreate(map))
		return 0;
	/* libbpf has cleared the type ids if the kernel refused them. */
	if (bpf_object__btf_fd(object) >= 0 && bpf_map__btf_value_type_id(map)) {
		options.btf_fd = (uint32_t)bpf_object__btf_fd(object);
		options.btf_key_type_id = bpf_map__btf_key_type_id(map);
		options.btf_value_type_id = bpf_map__btf_value_type_id(map);
	}
	name_build(map, name);
	fd = bpf_map_create(bpf_map__type(map), name, bpf_map__key_size(map), bpf_map__value_size(map),
			    bpf_map__max_entries(map), &options);
	if (fd < 0)
		return -errno;
	ret = bpf_map__is_internal(map) ? variables_copy(entry, fd) : 0;
	return ret ? ret : descriptor_replace(map, fd);
}

int masking_apply(const struct bpf_object *object, const struct masking *list)
{
	int ret = 0;

	for (const struct masking *entry = list; entry && !ret; entry = entry->next)
		ret = map_recreate(object, entry);
	return ret;
}

void masking_free(struct masking *list)
{
	while (list) {
		struct masking *next = list->next;

		free(list);
		list = next;
	}
}

uint64_t masking_entries(uint32_t entries)
{
	uint64_t rounded = 1;

	while (rounded < entries)
		rounded *= 2;
	return rounded;
}
