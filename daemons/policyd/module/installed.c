// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/module/installed.h"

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

json_t *installed_modules(bool out_of_tree_only)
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

		if (out_of_tree_only && !strncmp(line, "kernel/", strlen("kernel/")))
			continue;
		line[strcspn(line, ":\n")] = '\0';
		path = *line == '/' ? json_string(line) : json_sprintf("%s/%s", directory, line);
		json_object_set_new(modules, path_to_name(line), path);
	}
	fclose(file);
	return modules;
}
