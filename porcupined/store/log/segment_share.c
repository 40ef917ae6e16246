// SPDX-License-Identifier: GPL-2.0-or-later
/* Segment files in splits and copies. The two stores of a split share their sealed segments as hard links. */
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "porcupined/store/log/segment.h"

#define WRITE_BACK_WINDOW (4u << 20)
#define PACED_STEP (1u << 20)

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

bool segment_is_shared(const struct segment_table *t, uint64_t id, uint64_t *size)
{
	char name[32];
	struct stat st;

	segment_name(name, id, false);
	if (fstatat(t->dir, name, &st, 0) || st.st_nlink < 2)
		return false;
	if (size)
		*size = (uint64_t)st.st_size;
	return true;
}

/* A wait reports a write error in place of the next sync, so its result counts. */
int segment_write_back(int fd, uint64_t end, size_t n)
{
	const uint64_t start = end - n;

	sync_file_range(fd, (off_t)start, (off_t)n, SYNC_FILE_RANGE_WRITE);
	if (start <= WRITE_BACK_WINDOW ||
	    !sync_file_range(fd, 0, (off_t)(start - WRITE_BACK_WINDOW), SYNC_FILE_RANGE_WAIT_BEFORE))
		return 0;
	return errno == ENOSYS ? 0 : -errno;
}

int segment_write_paced(const struct segment *s, const uint8_t *data, size_t n, uint64_t at)
{
	while (n > PACED_STEP) {
		int ret = segment_write(s, data, PACED_STEP, at);

		if (!ret)
			ret = segment_write_back(s->fd, at + PACED_STEP, PACED_STEP);
		if (ret)
			return ret;
		data += PACED_STEP;
		at += PACED_STEP;
		n -= PACED_STEP;
	}
	return segment_write(s, data, n, at);
}
