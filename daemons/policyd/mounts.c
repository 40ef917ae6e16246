// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/mounts.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Both paths are empty for "/". */
struct mount {
	unsigned long id, parent, major, minor;
	char root[PATH_MAX], point[PATH_MAX];
};

static bool is_octal_escape(const char *text)
{
	return *text == '\\' && strspn(text + 1, "01234567") >= 3;
}

static const char *path_parse(const char *text, char out[PATH_MAX])
{
	size_t n = 0;

	for (text += *text == ' '; *text && *text != ' ' && *text != '\n'; text++) {
		char byte = *text;

		if (is_octal_escape(text)) {
			byte = (char)((text[1] - '0') << 6 | (text[2] - '0') << 3 | (text[3] - '0'));
			text += 3;
		}
		if (n + 1 < PATH_MAX)
			out[n++] = byte;
	}
	out[n == 1 ? 0 : n] = '\0';
	return text;
}

/* Parses the line at *text and advances. */
static bool mount_next(const char **text, struct mount *out)
{
	const char *rest;
	char *end;

	if (!**text)
		return false;
	out->id = strtoul(*text, &end, 10);
	out->parent = strtoul(end, &end, 10);
	out->major = strtoul(end, &end, 10);
	out->minor = strtoul(end + (*end == ':'), &end, 10);
	rest = path_parse(path_parse(end, out->root), out->point);
	rest += strcspn(rest, "\n");
	*text = rest + (*rest == '\n');
	return true;
}

static bool path_is_within(const char *path, const char *directory)
{
	const size_t length = strlen(directory);

	return !strncmp(path, directory, length) && (!path[length] || path[length] == '/');
}

static unsigned long mount_find_parent(const char *mountinfo, unsigned long id)
{
	struct mount mount;

	while (mount_next(&mountinfo, &mount))
		if (mount.id == id && mount.parent != id)
			return mount.parent;
	return ULONG_MAX;
}

/* Whether a lookup of the path leaves the mount, or one of its ancestors, for another mount. */
static bool path_is_covered(const char *mountinfo, const struct mount *start, const char *path)
{
	size_t limit = PATH_MAX; /* a sibling covers the child only from a shorter mount point */
	unsigned long id = start->id;

	for (unsigned depth = 0; id != ULONG_MAX && depth < PATH_MAX; depth++) {
		size_t own = 0;
		struct mount mount;

		for (const char *text = mountinfo; mount_next(&text, &mount);) {
			if (mount.id == id)
				own = strlen(mount.point);
			else if (mount.parent == id && strlen(mount.point) < limit && path_is_within(path, mount.point))
				return true;
		}
		limit = own;
		id = mount_find_parent(mountinfo, id);
	}
	return false;
}

bool mounts_resolve(const char *mountinfo, const struct mounts_file *file, char *out, size_t size)
{
	char path[PATH_MAX];
	struct mount mount;
	bool found = false;

	for (const char *text = mountinfo; mount_next(&text, &mount);) {
		const char *below;
		bool same_root;
		int length;

		if (mount.major != file->major || mount.minor != file->minor || !path_is_within(file->path, mount.root))
			continue;
		below = file->path + strlen(mount.root);
		same_root = strlen(below) == file->below_mount;
		if (found && !same_root)
			continue;
		length = snprintf(path, sizeof(path), "%s%s", mount.point, below);
		if (length >= (int)sizeof(path) || (size_t)length >= size || path_is_covered(mountinfo, &mount, path))
			continue;
		memcpy(out, path, (size_t)length + 1);
		if (same_root)
			return true;
		found = true;
	}
	return found;
}
