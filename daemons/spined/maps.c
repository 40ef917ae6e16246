// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/maps.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <bpf/bpf.h>

#include "tools/lib/keel/cleanup.h"

#define ID_TEXT_SIZE 12

struct maps {
	struct object_map *map;
	size_t n;
	int error; /* why a map is missing, or 0 */
};

int maps_describe(int fd, struct object_map *map)
{
	struct bpf_map_info info = { 0 };

	if (bpf_obj_get_info_by_fd(fd, &info, &(uint32_t){ sizeof(info) }))
		return -errno;
	*map = (struct object_map){
		.fd = fd,
		.id = info.id,
		.type = info.type,
		.key_size = info.key_size,
		.value_size = info.value_size,
		.max_entries = info.max_entries,
		.flags = info.map_flags,
	};
	snprintf(map->name, sizeof(map->name), "%s", info.name);
	map->is_cut = strlen(map->name) == OBJECT_MAP_CUT;
	return 0;
}

static void open_one(uint32_t id, struct maps *maps)
{
	int fd;

	for (size_t i = 0; i < maps->n; i++)
		if (maps->map[i].id == id)
			return;
	if (maps->n == OBJECT_MAPS_MAX) {
		maps->error = -E2BIG;
		return;
	}
	fd = bpf_map_get_fd_by_id(id);
	if (fd < 0 || maps_describe(fd, &maps->map[maps->n])) {
		maps->error = -errno;
		keel_close_at(&fd);
		return;
	}
	maps->n++;
}

/* Returns how many maps the program has, which may be more than @id holds, or -errno. */
static int program_list_maps(uint32_t program, uint32_t id[OBJECT_MAPS_MAX])
{
	KEEL_AUTO_CLOSE int fd = bpf_prog_get_fd_by_id(program);
	struct bpf_prog_info info = { .nr_map_ids = OBJECT_MAPS_MAX, .map_ids = (uintptr_t)id };
	uint32_t size = sizeof(info);

	return fd < 0 || bpf_obj_get_info_by_fd(fd, &info, &size) ? -errno : (int)info.nr_map_ids;
}

static void open_those_of(uint32_t program, struct maps *maps)
{
	uint32_t id[OBJECT_MAPS_MAX] = { 0 };
	const int count = program_list_maps(program, id);

	if (count < 0)
		maps->error = count;
	if (count > OBJECT_MAPS_MAX)
		maps->error = -E2BIG;
	for (int i = 0; i < count && i < OBJECT_MAPS_MAX; i++)
		open_one(id[i], maps);
}

bool maps_contain(const json_t *extension, uint32_t wanted)
{
	json_t *handler;
	size_t i;

	json_array_foreach(json_object_get(extension, "handlers"), i, handler) {
		uint32_t id[OBJECT_MAPS_MAX] = { 0 };
		const int count =
			program_list_maps((uint32_t)json_integer_value(json_object_get(handler, "program")), id);

		for (int at = 0; at < count && at < OBJECT_MAPS_MAX; at++)
			if (id[at] == wanted)
				return true;
	}
	return false;
}

static bool extension_lends(const json_t *extension, const char *name)
{
	json_t *share;
	size_t i;

	json_array_foreach(json_object_get(extension, "shares"), i, share) {
		const char *lent = json_string_value(json_object_get(share, "map"));

		if (lent && !strcmp(lent, name))
			return true;
	}
	return false;
}

int maps_open_all(const json_t *extension, struct object_map map[OBJECT_MAPS_MAX], size_t *n)
{
	struct maps maps = { .map = map };
	json_t *handler;
	size_t i;

	json_array_foreach(json_object_get(extension, "handlers"), i, handler)
		open_those_of((uint32_t)json_integer_value(json_object_get(handler, "program")), &maps);
	for (i = 0; i < maps.n; i++)
		map[i].is_lent = extension_lends(extension, map[i].name);
	*n = maps.n;
	return maps.error;
}

const char *maps_explain_missing(int missing)
{
	if (missing == -EPERM)
		return "the access policy forbids spined to open them";
	return missing == -E2BIG ? "there are too many" : strerror(-missing);
}

size_t maps_open_program(uint32_t program, struct object_map map[OBJECT_MAPS_MAX])
{
	struct maps maps = { .map = map };

	open_those_of(program, &maps);
	return maps.n;
}

json_t *maps_record_names(const struct object_answer *answer)
{
	json_t *names = json_object();

	for (size_t i = 0; i < OBJECT_MAPS_MAX && answer->map_name[i].id; i++) {
		char id[ID_TEXT_SIZE];

		snprintf(id, sizeof(id), "%u", answer->map_name[i].id);
		json_object_set_new(names, id, json_string(answer->map_name[i].name));
	}
	return names;
}

void maps_restore_names(struct object_map *map, size_t n, const json_t *note)
{
	for (size_t i = 0; i < n; i++) {
		char id[ID_TEXT_SIZE];
		const char *name;

		snprintf(id, sizeof(id), "%u", map[i].id);
		name = json_string_value(json_object_get(json_object_get(note, "maps"), id));
		/* the note comes from the object's reader, which may lie */
		if (!name || !map[i].is_cut || strncmp(name, map[i].name, OBJECT_MAP_CUT) != 0)
			continue;
		snprintf(map[i].name, sizeof(map[i].name), "%s", name);
		map[i].is_cut = false;
	}
}

const char *maps_name(const struct object_map *map)
{
	const char *dot = strchr(map->name, '.');

	return dot ? dot : map->name;
}

int maps_select(const struct object_map *map, size_t n, int missing, const char *name)
{
	int found = -ENOENT;

	for (size_t i = 0; i < n; i++)
		if (!map[i].is_cut && !strcmp(maps_name(&map[i]), name))
			return (int)i;
	/* A missing map can begin with the same bytes as one that is open. */
	if (missing)
		return missing;
	for (size_t i = 0; i < n; i++) {
		const bool is_either_cut = map[i].is_cut || strlen(name) == OBJECT_MAP_CUT;

		if (is_either_cut && !strncmp(maps_name(&map[i]), name, OBJECT_MAP_CUT))
			found = found == -ENOENT ? (int)i : -ENOTUNIQ;
	}
	return found;
}

void maps_close(struct object_map *map, size_t n)
{
	while (n)
		close(map[--n].fd);
}

int maps_take(const json_t *extension, const char *name, struct object_map *out)
{
	struct object_map map[OBJECT_MAPS_MAX];
	size_t n;
	const int missing = maps_open_all(extension, map, &n);
	int ret = missing ? missing : -ENOENT;

	for (size_t i = 0; i < n && ret; i++) {
		if (map[i].is_cut || strcmp(map[i].name, name) != 0)
			continue;
		*out = map[i];
		map[i] = map[--n];
		ret = 0;
	}
	maps_close(map, n);
	return ret;
}
