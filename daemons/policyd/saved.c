// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/saved.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

int saved_policy_write(const char *file, const char *origin, const char *text, size_t length)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer contents = { 0 };

	keel_buffer_append(&contents, origin, strlen(origin) + 1);
	keel_buffer_append(&contents, text, length);
	if (contents.failed)
		return contents.failed;
	return keel_disk_replace(file, contents.data, contents.len, true);
}

int saved_policy_parse(const struct keel_buffer *contents, const char **text, size_t *length)
{
	const char *start = (const char *)contents->data;
	const char *nul = contents->len ? memchr(start, '\0', contents->len) : NULL;

	if (!nul)
		return -EBADMSG;
	*text = nul + 1;
	*length = contents->len - (size_t)(*text - start);
	return 0;
}

int saved_policy_remove(const char *file)
{
	char copy[PATH_MAX];

	if (unlink(file))
		return errno == ENOENT ? 0 : -errno;
	snprintf(copy, sizeof(copy), "%s", file);
	return keel_disk_sync_directory(AT_FDCWD, dirname(copy));
}
