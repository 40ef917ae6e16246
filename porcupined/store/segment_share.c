// SPDX-License-Identifier: GPL-2.0-or-later
/* The two stores of a split share their sealed segments as hard links. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "porcupined/store/segment.h"

int segment_unshare(struct segment_table *t, struct segment *s, const uint8_t *data, size_t n)
{
	struct segment copy = { .id = s->id };
	char name[32];
	int r;

	segment_name(name, s->id, true);
	copy.fd = openat(t->dir, name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (copy.fd < 0)
		return -errno;
	r = segment_write(&copy, data, n, 0);
	if (!r)
		r = fdatasync(copy.fd) ? -errno : segment_publish(t, &copy);
	close(r ? copy.fd : s->fd);
	if (!r)
		s->fd = copy.fd;
	return r;
}

int segment_link(const struct segment_table *t, uint64_t id, int dir)
{
	char name[32];

	segment_name(name, id, false);
	return linkat(t->dir, name, dir, name, 0) ? -errno : 0;
}
