// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/saved.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

int saved_policy_write(const char *file, const char *origin, const char *text, size_t length)
{
	char temporary[PATH_MAX];
	FILE *out;
	int ret = 0;

	if (snprintf(temporary, sizeof(temporary), "%s.new", file) >= (int)sizeof(temporary))
		return -ENAMETOOLONG;
	out = fopen(temporary, "we");
	if (!out)
		return -errno;
	if (fwrite(origin, strlen(origin) + 1, 1, out) != 1 || fwrite(text, 1, length, out) != length || fflush(out) ||
	    fsync(fileno(out)))
		ret = -errno;
	if (fclose(out) && !ret)
		ret = -errno;
	if (!ret && rename(temporary, file))
		ret = -errno;
	if (ret)
		unlink(temporary);
	return ret;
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
	return unlink(file) && errno != ENOENT ? -errno : 0;
}
