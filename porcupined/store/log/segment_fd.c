// SPDX-License-Identifier: GPL-2.0-or-later
/* The descriptors of segments. A pinned segment is open; an idle one stays open while the process has few. */
#include "porcupined/store/log/segment_fd.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"

#define OPEN_MAX_IDLE 512 /* fds kept of segments nobody reads */

static _Atomic size_t open_count; /* of all stores of the process */

void segment_fd_count(void)
{
	open_count++;
}

bool segment_fds_are_many(void)
{
	return open_count > OPEN_MAX_IDLE;
}

int segment_reopen(struct segment_table *t, struct segment *s)
{
	char name[32];

	segment_name(name, s->id, false);
	s->fd = openat(t->dir, name, O_RDWR | O_CLOEXEC);
	if (s->fd < 0)
		return -errno;
	open_count++;
	return 0;
}

/* The segment's ordinary descriptor must still be open, so that this frees no blocks. */
static void random_fd_close(struct segment *s)
{
	if (!s->has_random_fd)
		return;
	close(s->random_fd);
	s->has_random_fd = false;
	open_count--;
}

void segment_close(struct segment_table *t, struct segment *s)
{
	random_fd_close(s);
	if (s->fd >= 0) {
		close(s->fd);
		s->fd = -1;
		open_count--;
	}
}

struct segment *segment_pin(struct segment_table *t, uint64_t id)
{
	struct segment *s;
	int r = 0;

	pthread_mutex_lock(&t->lock);
	s = segment_find(t, id);
	if (!s)
		r = -ENOENT;
	else if (s->fd < 0)
		r = segment_reopen(t, s);
	if (!r)
		s->pins++;
	pthread_mutex_unlock(&t->lock);
	errno = -r;
	return r ? NULL : s;
}

/* Read-ahead belongs to an open file, and whole messages, compaction and backups need it on the ordinary one. */
int segment_random_fd(struct segment_table *t, struct segment *s)
{
	char name[32];
	int fd;

	pthread_mutex_lock(&t->lock);
	if (!s->has_random_fd) {
		segment_name(name, s->id, false);
		s->random_fd = openat(t->dir, name, O_RDONLY | O_CLOEXEC);
		s->has_random_fd = s->random_fd >= 0;
		if (s->has_random_fd) {
			posix_fadvise(s->random_fd, 0, 0, POSIX_FADV_RANDOM);
			open_count++;
		}
	}
	fd = s->has_random_fd ? s->random_fd : s->fd;
	pthread_mutex_unlock(&t->lock);
	return fd;
}

/* Closing a retired segment frees its blocks, which may wait for the disk; event loops take the lock. */
void segment_unpin(struct segment_table *t, struct segment *s)
{
	bool last;

	pthread_mutex_lock(&t->lock);
	last = !--s->pins && s->retired;
	if (last) {
		random_fd_close(s);
		open_count -= s->fd >= 0;
	} else if (!s->pins && segment_fds_are_many()) {
		segment_close(t, s);
	}
	pthread_mutex_unlock(&t->lock);
	if (!last)
		return;
	keel_close_at(&s->fd);
	segment_damage_set(s, (struct segment_damage){ 0 });
	free(s);
}
