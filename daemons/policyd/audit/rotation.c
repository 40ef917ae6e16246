// SPDX-License-Identifier: GPL-2.0-or-later
/* The archives of an audit file: PATH.1 is the newest. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "daemons/policyd/audit/chain.h"
#include "tools/lib/keel/cleanup.h"

int rotation_name(char out[PATH_MAX], const char *path, unsigned number)
{
	const int length = number ? snprintf(out, PATH_MAX, "%s.%u", path, number)
				  : snprintf(out, PATH_MAX, "%s", path);

	return length < PATH_MAX ? 0 : -ENAMETOOLONG;
}

static bool archive_exists(const char *path, unsigned number)
{
	char name[PATH_MAX];

	return !rotation_name(name, path, number) && !access(name, F_OK);
}

/* Those of a higher setting of keep would no longer join the chain. */
static void archives_remove(const char *path, unsigned first)
{
	char name[PATH_MAX];

	while (!rotation_name(name, path, first) && !unlink(name))
		first++;
}

int rotation_shift(const char *path, unsigned keep)
{
	char from[PATH_MAX], to[PATH_MAX];
	unsigned number = 1;

	/* only up to the first gap, so that repeated failures do not push out one archive after another */
	while (number < keep && archive_exists(path, number))
		number++;
	if (number == keep)
		archives_remove(path, keep + 1);
	for (; number; number--) {
		if (rotation_name(to, path, number) || rotation_name(from, path, number - 1))
			return -ENAMETOOLONG;
		if (rename(from, to))
			return -errno;
	}
	return 0;
}

/* An empty file will be one at the next record. */
static bool file_is_continuation(const char *path)
{
	FILE *file = fopen(path, "re");
	KEEL_AUTO_FREE char *line = NULL;
	size_t capacity = 0;
	bool found;

	if (!file)
		return false;
	found = getline(&line, &capacity, file) <= 0 || strstr(line, "\"event\":\"" CHAIN_CONTINUED "\"");
	fclose(file);
	return found;
}

json_t *audit_files(const char *path)
{
	json_t *files = json_array();
	char name[PATH_MAX];

	for (unsigned number = 0; !rotation_name(name, path, number); number++) {
		json_array_insert_new(files, 0, json_string_nocheck(name));
		if (!file_is_continuation(name) || !archive_exists(path, number + 1))
			break;
	}
	return files;
}
