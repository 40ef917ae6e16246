// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/module/installed.h"

#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

#include "tools/lib/keel/cleanup.h"

void installed_directory(char out[PATH_MAX])
{
	struct utsname system = { 0 };

	uname(&system);
	snprintf(out, PATH_MAX, "/lib/modules/%s", system.release);
}

/* Overwrites the path's last component with the name. */
static const char *path_to_name(char *path)
{
	char *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;

	name[strcspn(name, ".")] = '\0';
	for (char *dash = name; (dash = strchr(dash, '-'));)
		*dash = '_';
	return name;
}

json_t *installed_modules(void)
{
	char directory[PATH_MAX], index[PATH_MAX + sizeof(INSTALLED_INDEX)];
	json_t *modules = json_object();
	KEEL_AUTO_FREE char *line = NULL;
	size_t capacity = 0;
	FILE *file;

	installed_directory(directory);
	snprintf(index, sizeof(index), "%s/" INSTALLED_INDEX, directory);
	file = fopen(index, "re");
	if (!file)
		return modules;
	while (getline(&line, &capacity, file) > 0) {
		json_t *path;

		line[strcspn(line, ":\n")] = '\0';
		path = *line == '/' ? json_string(line) : json_sprintf("%s/%s", directory, line);
		json_object_set_new(modules, path_to_name(line), path);
	}
	fclose(file);
	return modules;
}

bool installed_name_is_module(const char *name)
{
	static const char *const suffixes[] = { ".ko", ".ko.gz", ".ko.xz", ".ko.zst" };
	const char *suffix = strstr(name, ".ko");

	for (size_t i = 0; suffix && i < KEEL_COUNT(suffixes); i++)
		if (!strcmp(suffix, suffixes[i]))
			return true;
	return false;
}

/* The kernel's own modules, and the links to its headers. */
static bool entry_is_in_tree(const FTSENT *entry)
{
	const char *name = entry->fts_name;

	if (entry->fts_level != 1)
		return false;
	return !strcmp(name, "kernel") || !strcmp(name, "build") || !strcmp(name, "source");
}

void installed_walk(void (*visit)(const char *path, bool is_directory, void *arg), void *arg)
{
	char directory[PATH_MAX];
	char *const roots[] = { directory, NULL };
	FTSENT *entry;
	FTS *walk;

	installed_directory(directory);
	walk = fts_open(roots, FTS_LOGICAL | FTS_NOCHDIR, NULL);
	if (!walk)
		return;
	while ((entry = fts_read(walk))) {
		if (entry->fts_info == FTS_D && entry_is_in_tree(entry))
			fts_set(walk, entry, FTS_SKIP);
		else if (entry->fts_info == FTS_D)
			visit(entry->fts_path, true, arg);
		else if (entry->fts_info == FTS_F && installed_name_is_module(entry->fts_name))
			visit(entry->fts_path, false, arg);
	}
	fts_close(walk);
}
