// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/retention.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <bpf/bpf.h>

#include "daemons/spined/maps.h"
#include "tools/lib/keel/cleanup.h"

#define PREFIX_SIZE 32

/* One directory serves all namespaces. A pin is named map-NAMESPACE-PROGRAM-NUMBER. */
static int retention_prefix(char prefix[PREFIX_SIZE])
{
	struct stat own;

	if (stat("/proc/self/ns/net", &own))
		return -errno;
	snprintf(prefix, PREFIX_SIZE, "map-%ju-", (uintmax_t)own.st_ino);
	return 0;
}

int retention_add(const char *pins, int program, struct keel_buffer *error)
{
	struct object_map map[OBJECT_MAPS_MAX];
	char prefix[PREFIX_SIZE], path[PATH_MAX];
	struct bpf_prog_info info = { 0 };
	uint32_t size = sizeof(info);
	size_t count = 0;
	int ret = retention_prefix(prefix);

	if (!ret)
		ret = bpf_obj_get_info_by_fd(program, &info, &size);
	if (!ret)
		count = maps_open_program(info.id, map);
	if (!ret && count != info.nr_map_ids) /* an access policy can withhold one */
		ret = -EACCES;
	for (size_t i = 0; i < count && !ret; i++) {
		snprintf(path, sizeof(path), "%s/%s%" PRIu32 "-%zu", pins, prefix, info.id, i);
		ret = bpf_obj_pin(map[i].fd, path);
	}
	maps_close(map, count);
	if (ret)
		keel_buffer_printf(error, "cannot pin the program's maps in %s: %s", pins, strerror(-ret));
	return ret;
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

void retention_prune(const char *pins, struct keel_netlink *kernel)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	json_auto_t *extensions = NULL;
	char prefix[PREFIX_SIZE];
	DIR *directory = retention_prefix(prefix) ? NULL : opendir(pins);

	if (!directory)
		return;
	for (const struct dirent *pin = readdir(directory); pin; pin = readdir(directory)) {
		if (strncmp(pin->d_name, prefix, strlen(prefix)) != 0)
			continue;
		/* without the list, every pin may be needed */
		if (!extensions && kernel_extensions(kernel, 0, &extensions, &error))
			break;
		if (!program_is_installed(extensions, strtoll(pin->d_name + strlen(prefix), NULL, 10)))
			unlinkat(dirfd(directory), pin->d_name, 0);
	}
	closedir(directory);
}
