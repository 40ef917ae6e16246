// SPDX-License-Identifier: GPL-2.0-or-later
/* The caller's end of the spool's socket. */
#include <sys/socket.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/sendmail/spool.h"
#include "tools/sendmail/submit.h"

#define TIMEOUT_SECONDS 300
#define BUSY_PAUSE_US 50000
#define BUSY_ATTEMPTS 1200

static bool bytes_send(int fd, const void *data, size_t len)
{
	for (size_t sent = 0; sent < len;) {
		const ssize_t n = TEMP_FAILURE_RETRY(send(fd, (const char *)data + sent, len - sent, MSG_NOSIGNAL));

		if (n < 0)
			return false;
		sent += (size_t)n;
	}
	return true;
}

static int record_send(const char *path, const struct keel_buffer *record)
{
	static const struct timeval timeout = { .tv_sec = TIMEOUT_SECONDS };
	KEEL_AUTO_CLOSE int fd = socket_connect(path, 0);
	const uint64_t size = record->len;
	int32_t reply;

	if (fd < 0)
		return fd;
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
	/* A refusal makes these fail, and the reply has its cause. */
	if (bytes_send(fd, &size, sizeof(size)))
		bytes_send(fd, record->data, record->len);
	if (TEMP_FAILURE_RETRY(recv(fd, &reply, sizeof(reply), MSG_WAITALL)) != sizeof(reply))
		return -ECONNRESET;
	return reply;
}

int spool_submit(const char *path, const struct keel_buffer *record)
{
	int ret = record_send(path, record);

	for (unsigned i = 0; ret == -EBUSY && i < BUSY_ATTEMPTS; i++) {
		usleep(BUSY_PAUSE_US);
		ret = record_send(path, record);
	}
	return ret;
}
