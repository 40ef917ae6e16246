// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/link/reader.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "porcupined/front/process/core.h"
#include "porcupined/front/process/lane.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/worker.h"

static struct reader {
	struct lane_input input;
	atomic_bool is_taken;
} readers[LINK_READERS_MAX];
static size_t reader_count; /* it does not change once the other threads run */

void core_reader_receive(int fd)
{
	keel_assert(reader_count < LINK_READERS_MAX);
	if (fd < 0)
		core_abandon("cannot open a reader's socket", -EMFILE);
	readers[reader_count++].input.fd = fd;
}

/* Each thread prefers one reader, so that the two can stay on one CPU. Returns NULL if none is idle. */
static struct reader *reader_borrow(void)
{
	static _Atomic size_t threads;
	static _Thread_local size_t preferred;

	if (!preferred)
		preferred = ++threads;
	for (size_t i = 0; i < reader_count; i++) {
		struct reader *reader = &readers[(preferred + i) % reader_count];

		if (!atomic_exchange(&reader->is_taken, true))
			return reader;
	}
	return NULL;
}

bool core_reader_ask(const struct link_read *request, struct keel_buffer *messages)
{
	KEEL_CLEANUP(link_frame_free) struct link_frame *reply = NULL;
	struct reader *reader = reader_borrow();

	if (!reader)
		return false;
	/* The socket is empty, so it takes the whole request. */
	if (send(reader->input.fd, request, sizeof(*request), 0) != (ssize_t)sizeof(*request))
		_exit(0);
	keel_worker_set_blocked(true);
	/* A thread that slept in a read would also be woken when the core takes the request. */
	poll(&(struct pollfd){ .fd = reader->input.fd, .events = POLLIN }, 1, -1);
	lane_input_await(&reader->input);
	keel_worker_set_blocked(false);
	reply = link_queue_take(&reader->input.frames);
	reader->is_taken = false;
	*messages = reply->payload;
	reply->payload = (struct keel_buffer){ 0 };
	return messages->len;
}
