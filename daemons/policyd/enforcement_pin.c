// SPDX-License-Identifier: GPL-2.0-or-later
/* Finds the links and maps that have lost their pins, and so would end with policyd. */
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "daemons/policyd/enforcement_private.h"

static bool pin_is_missing(const struct enforcement *e, const char *kind, const char *name)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s_%s", e->pins, kind, name);
	return access(path, F_OK) != 0;
}

static unsigned links_count_unpinned(const struct enforcement *e, const struct bpf_object *object)
{
	struct bpf_program *program;
	unsigned count = 0;

	bpf_object__for_each_program(program, object)
	{
		if (enforcement_program_has_link(e, program))
			count += pin_is_missing(e, "link", bpf_program__name(program));
	}
	return count;
}

unsigned enforcement_count_unpinned(const struct enforcement *e)
{
	unsigned count = links_count_unpinned(e, e->object);
	struct bpf_map *map;

	for (unsigned i = 0; i < ENFORCEMENT_PARTS; i++)
		if (e->parts[i])
			count += links_count_unpinned(e, e->parts[i]);
	bpf_object__for_each_map(map, e->object)
	{
		if (!bpf_map__is_internal(map))
			count += pin_is_missing(e, "map", bpf_map__name(map));
	}
	return count + pin_is_missing(e, "program", "door");
}
