// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/object_pin.h"

#include <errno.h>
#include <string.h>

#include <bpf/bpf.h>

static bool map_is_imported(const struct object_order *order, const char *name)
{
	for (size_t i = 0; i < order->olds; i++)
		if (order->old[i].borrowed && !strcmp(order->old[i].name, name))
			return true;
	return false;
}

int object_pins_list(struct bpf_object *object, const struct object_order *order, struct object_answer *answer,
		     struct bpf_map **pinned, struct keel_buffer *error)
{
	struct bpf_map *map;
	size_t count = 0;

	bpf_object__for_each_map(map, object)
	{
		const char *name = bpf_map__name(map);

		if (!bpf_map__pin_path(map))
			continue;
		bpf_map__set_pin_path(map, NULL);
		if (map_is_imported(order, name))
			continue;
		if (count == OBJECT_MAPS_MAX || strlen(name) >= OBJECT_MAP_NAME) {
			keel_buffer_printf(error, "an object can pin %d maps, with names of up to %d bytes",
					   OBJECT_MAPS_MAX, OBJECT_MAP_NAME - 1);
			return -E2BIG;
		}
		memcpy(answer->pin[count].name, name, strlen(name) + 1);
		pinned[count++] = map;
	}
	return 0;
}

int object_pins_reuse(struct bpf_map **pinned, const struct object_order *order, const struct object_answer *answer,
		      struct keel_buffer *error)
{
	for (size_t i = 0; i < OBJECT_MAPS_MAX && pinned[i]; i++) {
		const struct object_map *found = carry_find_pinned(order, pinned[i]);
		int ret;

		if (!found)
			continue;
		if (!carry_is_alike(found, pinned[i])) {
			keel_buffer_printf(error,
					   "the map pinned at " OBJECT_PIN_ROOT
					   "%s differs from the object's: %s, %u entries, "
					   "%u-byte keys, %u-byte values, flags %#x; remove the pin to get a new map",
					   found->name, libbpf_bpf_map_type_str(found->type), found->max_entries,
					   found->key_size, found->value_size, found->flags);
			return -EINVAL;
		}
		if (carry_lacks_mask(order, answer, found, pinned[i])) {
			keel_buffer_printf(error,
					   "cannot share the array pinned at " OBJECT_PIN_ROOT
					   "%s: it may have no index mask; "
					   "remove the pin to get a new map",
					   found->name);
			return -EINVAL;
		}
		ret = bpf_map__reuse_fd(pinned[i], found->fd);
		if (ret)
			return ret;
	}
	return 0;
}

int object_pins_identify(struct bpf_map **pinned, struct object_answer *answer)
{
	for (size_t i = 0; i < OBJECT_MAPS_MAX && pinned[i]; i++) {
		struct bpf_map_info info = { 0 };

		if (bpf_obj_get_info_by_fd(bpf_map__fd(pinned[i]), &info, &(uint32_t){ sizeof(info) }))
			return -errno;
		answer->pin[i].id = info.id;
	}
	return 0;
}
