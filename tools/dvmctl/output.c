// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvmctl/output.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"

int output_open(struct output *o, const char *path)
{
	struct stat st;

	*o = (struct output){ .fd = -1 };
	keel_buffer_init(&o->octets, 0);
	/* the file would take the place of a device or a pipe */
	if (!stat(path, &st) && !S_ISREG(st.st_mode))
		return S_ISDIR(st.st_mode) ? -EISDIR : -ENOTSUP;
	if (asprintf(&o->name, "%s.%08x", path, arc4random()) < 0) {
		o->name = NULL;
		return -ENOMEM;
	}
	o->fd = open(o->name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
	return o->fd < 0 ? -errno : 0;
}

int output_flush(struct output *o)
{
	const int ret = o->octets.failed ?: keel_disk_write(o->fd, o->octets.data, o->octets.len);

	keel_buffer_clear(&o->octets);
	return ret;
}

int output_commit(struct output *o, const char *path)
{
	const int fd = o->fd;

	o->fd = -1;
	if (close(fd) || rename(o->name, path)) {
		const int error = -errno;

		unlink(o->name);
		return error;
	}
	return 0;
}

void output_close(struct output *o)
{
	if (o->fd >= 0) {
		close(o->fd);
		unlink(o->name);
		o->fd = -1;
	}
	free(o->name);
	o->name = NULL;
	keel_buffer_free(&o->octets);
}

int output_file(const char *path, const void *data, size_t len)
{
	KEEL_CLEANUP(output_close) struct output o;
	int ret = output_open(&o, path);

	if (!ret)
		ret = keel_disk_write(o.fd, data, len);
	return ret ?: output_commit(&o, path);
}

int output_below(const char *folder, const char *name, size_t name_len, const void *data, size_t len)
{
	KEEL_AUTO_FREE char *path = NULL;
	size_t from = strlen(folder);

	while (name_len && *name == '/')
		name++, name_len--;
	if (asprintf(&path, "%s/%.*s", folder, (int)name_len, name) < 0) {
		path = NULL;
		return -ENOMEM;
	}
	for (char *slash = strchr(path + (from ? from : 1), '/'); slash; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		if (mkdir(path, 0777) && errno != EEXIST)
			return -errno;
		*slash = '/';
	}
	return output_file(path, data, len);
}
