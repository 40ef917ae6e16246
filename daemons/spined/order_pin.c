// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/order_pin.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <bpf/bpf.h>

#include "daemons/spined/maps.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define PIN_PATH_SIZE (sizeof(OBJECT_PIN_ROOT) + OBJECT_MAP_NAME)

static bool order_has_pin(const struct order *order, const char *name)
{
	for (size_t i = order->olds; i < order->olds + order->pins; i++)
		if (!strcmp(order->maps[i].name, name))
			return true;
	return false;
}

/* Programs and links are pinned in the same way, and bpf(2) does not report the kind of a descriptor. */
static bool descriptor_is_map(int fd)
{
	char path[32], target[32] = "";

	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	return readlink(path, target, sizeof(target) - 1) > 0 && !strcmp(target, "anon_inode:bpf-map");
}

/* Returns NULL, or the cause of the failure. Without a pin of this name, map->fd is negative. */
static const char *pin_open(const char *name, struct object_map *map)
{
	char path[PIN_PATH_SIZE];
	struct stat status;
	int fd, ret;

	map->fd = -1;
	if (strpbrk(name, "/."))
		return "the map's name is not an identifier";
	snprintf(path, sizeof(path), OBJECT_PIN_ROOT "%s", name);
	if (lstat(path, &status))
		return errno == ENOENT ? NULL : strerror(errno);
	/* Unless it is mounted with a mode, every user can create pins and symbolic links in a bpffs. */
	if (status.st_uid)
		return "it does not belong to root";
	fd = bpf_obj_get(path);
	if (fd < 0)
		return strerror(errno);
	if (!descriptor_is_map(fd)) {
		close(fd);
		return "it is not a map";
	}
	ret = maps_describe(fd, map);
	if (ret) {
		close(fd);
		return strerror(-ret);
	}
	snprintf(map->name, sizeof(map->name), "%s", name);
	map->is_cut = false;
	return NULL;
}

int order_pins_open(struct order *order, const struct object_answer *answer, bool *must_reread,
		    struct keel_buffer *error)
{
	if (order->owner)
		return 0;
	for (size_t i = 0; i < OBJECT_MAPS_MAX && order->pins < OBJECT_MAPS_MAX; i++) {
		struct object_map *map = &order->maps[order->olds + order->pins];
		const char *name = answer->pin[i].name, *failure;

		if (!*name || order_has_pin(order, name))
			continue;
		failure = pin_open(name, map);
		if (failure) {
			keel_buffer_printf(error, "cannot use the pin " OBJECT_PIN_ROOT "%s: %s", name, failure);
			return -EINVAL;
		}
		if (map->fd < 0)
			continue;
		for (size_t old = 0; old < order->olds; old++)
			map->is_lent |= order->maps[old].id == map->id && order->maps[old].is_lent;
		order->pins++;
		*must_reread |= map->id != answer->pin[i].id;
	}
	return 0;
}

/* Returns the warning. */
static json_t *pin_create(const struct order *order, const struct object_map_name *pin)
{
	KEEL_AUTO_CLOSE int fd = -1;
	char path[PIN_PATH_SIZE];

	snprintf(path, sizeof(path), OBJECT_PIN_ROOT "%s", pin->name);
	if (order->owner)
		return json_sprintf("a tenant's extension ignores the pin %s; fill the map with spinectl map", path);
	fd = bpf_map_get_fd_by_id(pin->id);
	if (fd < 0 || bpf_obj_pin(fd, path))
		return json_sprintf("cannot pin %s: %s; fill the map with spinectl map", path, strerror(errno));
	return json_sprintf("%s not found, so the extension's own map is now pinned there", path);
}

void order_pins_create(struct order *order, const struct object_answer *answer)
{
	for (size_t i = 0; i < OBJECT_MAPS_MAX && *answer->pin[i].name; i++) {
		json_t *warning;

		if (order_has_pin(order, answer->pin[i].name))
			continue;
		warning = pin_create(order, &answer->pin[i]);
		/* No client reads the warnings of a restored extension. */
		if (warning && order->caller.restores)
			keel_log(KEEL_LOG_WARNING, "a restored extension starts with an empty map", "device",
				 order->device.name, "why", json_string_value(warning), NULL);
		json_array_append_new(order->warnings, warning);
	}
}
