// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <unistd.h>

#include "porcupined/front/process/lane.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct link_queue unsent;
/* Counts of frames since the start. */
static uint64_t appended;
static _Thread_local uint64_t own_last;

size_t outbox_append(struct link_frame *frame)
{
	size_t bytes;

	pthread_mutex_lock(&lock);
	link_queue_append(&unsent, frame);
	own_last = ++appended;
	bytes = unsent.bytes;
	pthread_mutex_unlock(&lock);
	return bytes;
}

uint64_t outbox_position(void)
{
	return own_last;
}

/* Returns false if the socket is full. It does not block, so no thread sleeps with the lock. */
static bool unsent_write(void)
{
	struct iovec pieces[LINK_QUEUE_PIECES];
	const size_t count = link_queue_gather(&unsent, pieces);
	const ssize_t n = writev(LINK_FD, pieces, (int)count);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return false;
	if (n < 0)
		_exit(0);
	link_queue_advance(&unsent, (size_t)n);
	return !unsent.written;
}

bool outbox_write(void)
{
	bool is_written, has_room = true;

	pthread_mutex_lock(&lock);
	while (unsent.first && has_room)
		has_room = unsent_write();
	is_written = appended - unsent.count >= own_last;
	pthread_mutex_unlock(&lock);
	return is_written;
}

/* The core reads no request while too many replies are unread, so a thread that only wrote could wait for ever. */
void outbox_flush(struct lane_input *input)
{
	struct pollfd sockets[] = { { .fd = LINK_FD, .events = POLLOUT },
				    { .fd = input ? input->fd : -1, .events = POLLIN } };

	while (!outbox_write())
		if (poll(sockets, 2, -1) > 0 && sockets[1].revents)
			lane_input_collect(input);
}
