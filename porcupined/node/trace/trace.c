// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/trace/trace.h"

#include <errno.h>
#include <event2/event.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

#define FLUSH_DELAY_US 100000
#define PENDING_MAX (4u << 20) /* bytes of a stream that wait for the disk; further events are dropped */

static const char *const file_names[TRACE_STREAMS][2] = {
	[TRACE_MESSAGES] = { "messages.old", "messages" },
	[TRACE_REFUSALS] = { "refusals.old", "refusals" },
};

struct trace {
	int directory;
	uint64_t file_size;
	struct event *timer;
	pthread_mutex_t files_lock;   /* held during I/O; taken first */
	pthread_mutex_t pending_lock; /* never held during I/O, so that sessions do not wait for the disk */
	struct keel_buffer pending[TRACE_STREAMS];
};

static void trace_warn(const char *why)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 600 };

	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot record events in trace.path", "why", why, NULL);
}

static int file_append(struct trace *trace, enum trace_stream stream, const uint8_t *data, size_t len)
{
	const char *const *names = file_names[stream];
	KEEL_AUTO_CLOSE
	int fd = openat(trace->directory, names[1], O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
	struct stat st;
	char last;
	int ret;

	if (fd < 0 || fstat(fd, &st))
		return -errno;
	/* After a crash or a full disk the last record may be incomplete. */
	if (st.st_size && pread(fd, &last, 1, st.st_size - 1) == 1 && last != '\n' && write(fd, "\n", 1) < 0)
		return -errno;
	ret = keel_disk_write(fd, data, len);
	if (ret)
		return ret;
	if ((uint64_t)st.st_size + len >= trace->file_size &&
	    renameat(trace->directory, names[1], trace->directory, names[0]))
		return -errno;
	return 0;
}

/* Requires files_lock. */
static void stream_flush(struct trace *trace, enum trace_stream stream)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer records = { 0 };
	int ret;

	pthread_mutex_lock(&trace->pending_lock);
	records = trace->pending[stream];
	keel_buffer_init(&trace->pending[stream], PENDING_MAX);
	pthread_mutex_unlock(&trace->pending_lock);
	ret = records.len ? file_append(trace, stream, records.data, records.len) : 0;
	if (ret || records.failed)
		trace_warn(ret ? strerror(-ret) : "the disk is too slow, or memory is short");
}

static void trace_flush(evutil_socket_t fd, short what, void *arg)
{
	struct trace *trace = arg;

	pthread_mutex_lock(&trace->files_lock);
	for (enum trace_stream stream = 0; stream < TRACE_STREAMS; stream++)
		stream_flush(trace, stream);
	pthread_mutex_unlock(&trace->files_lock);
}

void trace_append(struct trace *trace, enum trace_stream stream, const char *record, size_t len)
{
	static const struct timeval delay = { .tv_usec = FLUSH_DELAY_US };
	bool first;

	pthread_mutex_lock(&trace->pending_lock);
	first = !trace->pending[stream].len;
	keel_buffer_append(&trace->pending[stream], record, len);
	pthread_mutex_unlock(&trace->pending_lock);
	if (first)
		evtimer_add(trace->timer, &delay);
}

int trace_stream_open(struct trace *trace, enum trace_stream stream, int fds[2])
{
	int ret = 0;

	pthread_mutex_lock(&trace->files_lock);
	stream_flush(trace, stream);
	for (unsigned i = 0; i < 2; i++) {
		fds[i] = openat(trace->directory, file_names[stream][i], O_RDONLY | O_CLOEXEC);
		if (fds[i] < 0 && errno != ENOENT)
			ret = -errno;
	}
	pthread_mutex_unlock(&trace->files_lock);
	for (unsigned i = 0; ret && i < 2; i++)
		keel_close_at(&fds[i]);
	return ret;
}

int trace_open(const char *path, uint64_t size, struct event_base *base, struct trace **out, struct keel_buffer *error)
{
	const int directory = mkdir(path, 0750) && errno != EEXIST ? -1
								   : open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct trace *trace;

	if (directory < 0) {
		const int ret = -errno;

		keel_buffer_printf(error, "trace.path: cannot open the directory %s: %s", path, strerror(-ret));
		return ret;
	}
	trace = calloc(1, sizeof(*trace));
	if (trace)
		trace->timer = evtimer_new(base, trace_flush, trace);
	if (!trace || !trace->timer) {
		close(directory);
		free(trace);
		return -ENOMEM;
	}
	trace->directory = directory;
	trace->file_size = size / (uint64_t)TRACE_FILES;
	pthread_mutex_init(&trace->files_lock, NULL);
	pthread_mutex_init(&trace->pending_lock, NULL);
	for (unsigned i = 0; i < TRACE_STREAMS; i++)
		keel_buffer_init(&trace->pending[i], PENDING_MAX);
	*out = trace;
	return 0;
}

void trace_close(struct trace **at)
{
	struct trace *trace = keel_take(*at);

	if (!trace)
		return;
	event_free(trace->timer);
	trace_flush(-1, 0, trace);
	close(trace->directory);
	pthread_mutex_destroy(&trace->files_lock);
	pthread_mutex_destroy(&trace->pending_lock);
	free(trace);
}
