/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Translates a file's path within its file system to its path in a mount namespace. Pure. */
#ifndef POLICYD_MOUNTS_H
#define POLICYD_MOUNTS_H

#include <stdbool.h>
#include <stddef.h>

struct mounts_file {
	unsigned major, minor; /* of the file system */
	const char *path;      /* from the root of the file system */
	size_t below_mount;    /* bytes at the end of path that lie below the root of the mount that was used */
};

/*
 * mountinfo is the text of /proc/PID/mountinfo. Of the mounts that show the file, the first one with the same root as
 * the one used wins, or else the first. Returns false if none shows it under a path that fits.
 */
bool mounts_resolve(const char *mountinfo, const struct mounts_file *file, char *out, size_t size);

#endif
