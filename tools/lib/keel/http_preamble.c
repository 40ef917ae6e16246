// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/http_preamble.h"

#include <errno.h>
#include <event2/bufferevent.h>
#include <event2/event.h>

#include "tools/lib/keel/cleanup.h"

#define PREAMBLE_MAX 4096
#define FIRST_BYTE_SECONDS 30
#define RETRY_USEC 50000
#define RETRIES_MAX 100

static void preamble_read(evutil_socket_t unused, short what, void *arg);

void keel_http_preamble_cancel(struct keel_http_preamble *preamble)
{
	if (preamble->event)
		event_free(keel_take(preamble->event));
}

static void preamble_end(struct keel_http_preamble *preamble, bool failed)
{
	keel_http_preamble_cancel(preamble);
	if (!failed)
		bufferevent_enable(preamble->stream, EV_READ);
	preamble->done(preamble, failed);
}

/* The bytes that have come stay unread, so the socket would be reported as readable for ever. */
static bool preamble_retry(struct keel_http_preamble *preamble)
{
	if (++preamble->retries > RETRIES_MAX)
		return false;
	evtimer_assign(preamble->event, bufferevent_get_base(preamble->stream), preamble_read, preamble);
	return !evtimer_add(preamble->event, &(struct timeval){ .tv_usec = RETRY_USEC });
}

static void preamble_read(evutil_socket_t unused, short what, void *arg)
{
	struct keel_http_preamble *preamble = arg;
	const int fd = bufferevent_getfd(preamble->stream);
	enum keel_http_preamble_result result = KEEL_HTTP_PREAMBLE_INVALID;
	uint8_t data[PREAMBLE_MAX];
	const ssize_t len = recv(fd, data, sizeof(data), MSG_PEEK | MSG_DONTWAIT);
	size_t size = 0;

	if (len > 0)
		result = preamble->parse(data, (size_t)len, &size, &preamble->client);
	else if (len < 0 && errno == EAGAIN && what & EV_READ)
		result = KEEL_HTTP_PREAMBLE_PARTIAL;
	if (result == KEEL_HTTP_PREAMBLE_PARTIAL && preamble_retry(preamble))
		return;
	if (result == KEEL_HTTP_PREAMBLE_DONE && size && recv(fd, data, size, MSG_DONTWAIT) != (ssize_t)size)
		result = KEEL_HTTP_PREAMBLE_INVALID;
	preamble_end(preamble, result != KEEL_HTTP_PREAMBLE_DONE);
}

bool keel_http_preamble_start(struct keel_http_preamble *preamble)
{
	struct bufferevent *stream = preamble->stream;

	preamble->event =
		event_new(bufferevent_get_base(stream), bufferevent_getfd(stream), EV_READ, preamble_read, preamble);
	if (!preamble->event || event_add(preamble->event, &(struct timeval){ .tv_sec = FIRST_BYTE_SECONDS }))
		return false;
	return !bufferevent_disable(stream, EV_READ);
}
