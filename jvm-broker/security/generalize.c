// SPDX-License-Identifier: GPL-2.0-or-later
/* Learn mode guesses which directories are used as a whole. */
#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "jvm-broker/security/learner.h"
#include "tools/lib/keel/cleanup.h"

#define DIRECTORY_ENTRIES_MIN 4 /* with the same operation, before the whole directory is granted */

/* Directories that belong to no single application. */
static const char *const shared_directories[] = {
	"",       "/bin",   "/boot", "/dev", "/etc",   "/etc/*",  "/home",  "/home/*",  "/lib",
	"/lib/*", "/media", "/mnt",  "/opt", "/proc",  "/proc/*", "/root",  "/run",     "/sbin",
	"/srv",   "/sys",   "/tmp",  "/usr", "/usr/*", "/var",    "/var/*", "/dev/shm", ".",
};

bool learner_directory_is_shared(const char *path, size_t len)
{
	char directory[PATH_MAX];

	snprintf(directory, sizeof(directory), "%.*s", (int)len, path);
	for (size_t i = 0; i < KEEL_COUNT(shared_directories); i++)
		if (!fnmatch(shared_directories[i], directory, FNM_PATHNAME))
			return true;
	return false;
}

static const char *need_path(const struct learner_need *need)
{
	return need->target.class == SECURITY_CLASS_FILE && !need->type ? need->target.facts[0] : NULL;
}

static size_t directory_len(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? (size_t)(slash - path) : 0;
}

/* Equal for needs that differ at most in the last component of a path. */
static int need_compare_directory(const struct learner_need *a, const struct learner_need *b)
{
	const char *x = need_path(a) ? need_path(a) : "", *y = need_path(b) ? need_path(b) : "";
	int order = strcmp(a->subject, b->subject);

	if (!order)
		order = (int)a->operation - (int)b->operation;
	if (!order)
		order = (int)directory_len(x) - (int)directory_len(y);
	return order ? order : strncmp(x, y, directory_len(x));
}

static int need_compare(const void *a, const void *b)
{
	const int order = need_compare_directory(a, b);

	return order ? order : strcmp(need_path(a) ? need_path(a) : "", need_path(b) ? need_path(b) : "");
}

/* The directory is the first len bytes of every path. */
static int directory_grant(struct learner_need *needs, size_t n, size_t len, struct keel_arena *arena)
{
	char *pattern = keel_arena_take(arena, len + sizeof("/*"));

	if (!pattern)
		return -ENOMEM;
	if (learner_directory_is_shared(need_path(needs), len))
		return 0;
	memcpy(pattern, need_path(needs), len);
	memcpy(pattern + len, "/*", sizeof("/*"));
	for (size_t i = 0; i < n; i++)
		needs[i].target.facts[0] = pattern;
	return 0;
}

static int directories_grant(struct learner_need *needs, size_t n, struct keel_arena *arena)
{
	int ret = 0;

	qsort(needs, n, sizeof(*needs), need_compare);
	for (size_t first = 0, end; first < n && !ret; first = end) {
		const struct learner_need *need = &needs[first];
		size_t entries = 1;

		for (end = first + 1; end < n && !need_compare_directory(need, &needs[end]); end++)
			entries += need_compare(&needs[end - 1], &needs[end]) != 0;
		if (entries >= DIRECTORY_ENTRIES_MIN && need_path(need) && directory_len(need_path(need)) &&
		    (need_is(need, "read") || need_is(need, "write") || need_is(need, "delete")))
			ret = directory_grant(needs + first, end - first, directory_len(need_path(need)), arena);
	}
	return ret;
}

static const char *need_read_path(const struct learner_need *need)
{
	return need_path(need) && need_is(need, "read") ? need_path(need) : "";
}

static int path_rank(char c)
{
	return c == '/' ? 1 : 2 * (unsigned char)c;
}

/* Sorts a subject's reads so that a directory is followed by everything below it. */
static int need_compare_tree(const void *left, const void *right)
{
	const struct learner_need *a = left, *b = right;
	const char *x = need_read_path(a), *y = need_read_path(b);

	while (*x && *x == *y)
		x++, y++;
	return strcmp(a->subject, b->subject) ?: path_rank(*x) - path_rank(*y);
}

static bool need_is_below(const struct learner_need *need, const struct learner_need *directory)
{
	const size_t len = strlen(need_read_path(directory));

	return len && !strcmp(need->subject, directory->subject) &&
	       !strncmp(need_read_path(need), need_read_path(directory), len) && need_read_path(need)[len] == '/';
}

/* A class path directory is probed for every class, mostly in subdirectories, and for other classes in the next run. */
static int trees_grant(struct learner_need *needs, size_t n, struct keel_arena *arena)
{
	int ret = 0;

	qsort(needs, n, sizeof(*needs), need_compare_tree);
	for (size_t top = 0; top < n && !ret; top++) {
		const size_t len = strlen(need_read_path(&needs[top]));
		const char *previous = "";
		size_t entries = 0, end;

		for (end = top + 1; end < n && need_is_below(&needs[end], &needs[top]); end++) {
			const char *entry = need_path(&needs[end]) + len + 1;
			const size_t entry_len = strcspn(entry, "/");

			entries += entry_len != strcspn(previous, "/") || strncmp(entry, previous, entry_len) != 0;
			previous = entry;
		}
		if (entries >= DIRECTORY_ENTRIES_MIN)
			ret = directory_grant(needs + top + 1, end - top - 1, len, arena);
	}
	return ret;
}

int learner_generalize(struct learner_need *needs, size_t n, struct keel_arena *arena)
{
	const int ret = directories_grant(needs, n, arena);

	return ret ? ret : trees_grant(needs, n, arena);
}
