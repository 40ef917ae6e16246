// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/tls/sts_fetch.h"

#include <errno.h>
#include <event2/event.h>
#include <event2/event_struct.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/queue.h>

#include "porcupined/node/confined_session.h"
#include "tools/lib/keel/cleanup.h"

#define FETCH_SECONDS 60
#define RUNNING_MAX 256 /* further downloads wait */
#define ADDRESSES_MAX 16
#define STAGGER_SECONDS 1     /* after which the next address is tried beside the last (RFC 8305 5) */
#define LOCAL_PAUSE_SECONDS 1 /* before such an error is reported, so that the next attempt does not spin */
#define READ_SIZE (16u << 10)
#define SHORTAGE "descriptors or memory are short"

struct sts_fetch {
	TAILQ_ENTRY(sts_fetch) link;
	struct sts_fetcher *fetcher;
	sts_fetch_done_fn done;
	void *arg;
	char host[DOWNLOAD_HOST_MAX];
	struct resolver_address addresses[ADDRESSES_MAX];
	size_t address_count, tried;
	bool is_running;
	int error;               /* of the last connection that has failed */
	const char *local_error; /* static; the deadline reports it */
	struct event deadline, stagger;
	struct event attempts[2], session; /* each owns its socket, unless that is -1 */
	uint64_t number;                   /* of the session */
	struct keel_buffer result;
};

struct sts_fetcher {
	const struct node *node;
	struct event_base *base;
	TAILQ_HEAD(, sts_fetch) fetches; /* the running ones come first */
	unsigned running;
};

/* Returns the event's socket, which may be -1. */
static int socket_take(struct event *event)
{
	const int fd = event_get_fd(event);

	event_del(event);
	event_assign(event, event_get_base(event), -1, 0, NULL, NULL);
	return fd;
}

static void socket_close(struct event *event)
{
	keel_close_at(&(int){ socket_take(event) });
}

static void attempts_stop(struct sts_fetch *fetch)
{
	event_del(&fetch->stagger);
	for (size_t i = 0; i < KEEL_COUNT(fetch->attempts); i++)
		socket_close(&fetch->attempts[i]);
}

static void fetch_free(struct sts_fetch *fetch)
{
	TAILQ_REMOVE(&fetch->fetcher->fetches, fetch, link);
	fetch->fetcher->running -= fetch->is_running;
	attempts_stop(fetch);
	socket_close(&fetch->session);
	event_del(&fetch->deadline);
	keel_buffer_free(&fetch->result);
	free(fetch);
}

static void waiting_start(struct sts_fetcher *fetcher)
{
	struct sts_fetch *fetch = TAILQ_FIRST(&fetcher->fetches);

	while (fetch && fetch->is_running)
		fetch = TAILQ_NEXT(fetch, link);
	if (!fetch || fetcher->running == RUNNING_MAX)
		return;
	fetch->is_running = true;
	fetcher->running++;
	event_active(&fetch->stagger, EV_TIMEOUT, 0);
}

static void fetch_end(struct sts_fetch *fetch, struct download_result *result)
{
	struct sts_fetcher *fetcher = fetch->fetcher;

	fetch->done(fetch->arg, result);
	fetch_free(fetch);
	waiting_start(fetcher);
}

static void fetch_fail(struct sts_fetch *fetch, const char *what, int error)
{
	char text[128];

	snprintf(text, sizeof(text), "%s: %s", what, strerror(error));
	fetch_end(fetch, &(struct download_result){ text });
}

static void fetch_expire(evutil_socket_t fd, short what, void *arg)
{
	struct sts_fetch *fetch = arg;

	if (fetch->local_error)
		fetch_end(fetch, &(struct download_result){ fetch->local_error, .is_local = true });
	else
		fetch_fail(fetch, "the download has not ended", ETIMEDOUT);
}

static void fetch_abandon(struct sts_fetch *fetch, const char *why)
{
	attempts_stop(fetch);
	socket_close(&fetch->session);
	fetch->local_error = why;
	event_add(&fetch->deadline, &(struct timeval){ .tv_sec = LOCAL_PAUSE_SECONDS });
}

/* ---- the session with the front ---- */

static void result_parse(struct sts_fetch *fetch)
{
	struct codec c = codec_reader(fetch->result.data, fetch->result.len, NULL);
	struct download_result result = { 0 };

	link_code_download(&c, &result);
	/* Another server's crash must not cost this domain its policy. */
	if (!fetch->result.len && confined_session_has_crashed(fetch->number))
		fetch_end(fetch, &(struct download_result){ "the front \"outbound\" has crashed on this server" });
	else if (codec_finish(&c))
		fetch_abandon(fetch, "the front \"outbound\" has failed");
	else
		fetch_end(fetch, &result);
	keel_buffer_free(&result.policy.patterns);
}

static void session_readable(evutil_socket_t fd, short what, void *arg)
{
	struct sts_fetch *fetch = arg;
	struct keel_buffer *result = &fetch->result;
	ssize_t n;

	if (keel_buffer_reserve(result, READ_SIZE)) {
		fetch_abandon(fetch, "out of memory");
		return;
	}
	n = recv(fd, result->data + result->len, READ_SIZE, MSG_DONTWAIT);
	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	result->len += (size_t)MAX(n, 0);
	if (n <= 0 || result->len > DOWNLOAD_RESULT_MAX)
		result_parse(fetch);
}

/* Takes over the connection. Returns 0 or -errno. */
static int session_start(struct sts_fetch *fetch, int connection)
{
	KEEL_AUTO_CLOSE int server = connection, far = -1;
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair))
		return -errno;
	far = pair[1];
	event_assign(&fetch->session, fetch->fetcher->base, pair[0], EV_READ | EV_PERSIST, session_readable, fetch);
	if (send(pair[0], fetch->host, strlen(fetch->host), MSG_DONTWAIT) < 0)
		return -errno;
	if (event_add(&fetch->session, NULL))
		return -ENOMEM;
	fetch->number = confined_session_start(fetch->fetcher->node, CONFINED_DOWNLOAD, keel_take_fd(server),
					       keel_take_fd(far));
	return 0;
}

/* ---- connections ---- */

static void attempt_end(evutil_socket_t fd, short what, void *arg)
{
	struct sts_fetch *fetch = arg;
	struct event *attempt = &fetch->attempts[event_get_fd(&fetch->attempts[0]) != fd];
	int error = 0;

	if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){ sizeof(error) }))
		error = errno;
	if (error) {
		fetch->error = error;
		socket_close(attempt);
		event_active(&fetch->stagger, EV_TIMEOUT, 0);
		return;
	}
	socket_take(attempt);
	attempts_stop(fetch);
	if (session_start(fetch, fd))
		fetch_abandon(fetch, SHORTAGE);
}

/* It takes a free place, or else that of the older attempt. Returns 0 or -errno. */
static int attempt_start(struct sts_fetch *fetch, struct resolver_address *address)
{
	const bool is_ipv4 = address->to.any.sa_family == AF_INET;
	KEEL_AUTO_CLOSE int fd = socket(address->to.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	struct event *attempt = &fetch->attempts[fetch->tried % 2];

	if (is_ipv4)
		address->to.in.sin_port = htons(STS_FETCH_PORT);
	else
		address->to.in6.sin6_port = htons(STS_FETCH_PORT);
	if (fd < 0)
		return -errno;
	if (connect(fd, &address->to.any, is_ipv4 ? sizeof(address->to.in) : sizeof(address->to.in6)) &&
	    errno != EINPROGRESS)
		return -errno;
	if (event_get_fd(attempt) >= 0 && event_get_fd(&fetch->attempts[(fetch->tried + 1) % 2]) < 0)
		attempt = &fetch->attempts[(fetch->tried + 1) % 2];
	socket_close(attempt);
	event_assign(attempt, fetch->fetcher->base, keel_take_fd(fd), EV_WRITE, attempt_end, fetch);
	return event_add(attempt, NULL) ? -ENOMEM : 0;
}

static void attempts_advance(evutil_socket_t fd, short what, void *arg)
{
	struct sts_fetch *fetch = arg;

	while (fetch->tried < fetch->address_count) {
		const int ret = attempt_start(fetch, &fetch->addresses[fetch->tried++]);

		if (!ret) {
			event_add(&fetch->stagger, &(struct timeval){ .tv_sec = STAGGER_SECONDS });
			return;
		}
		if (ret == -EMFILE || ret == -ENFILE || ret == -ENOMEM) {
			fetch_abandon(fetch, SHORTAGE);
			return;
		}
		fetch->error = -ret;
	}
	if (event_get_fd(&fetch->attempts[0]) < 0 && event_get_fd(&fetch->attempts[1]) < 0)
		fetch_fail(fetch, "cannot connect", fetch->error);
}

void sts_fetch_start(struct sts_fetcher *fetcher, const char *host, const struct resolver_address *addresses, size_t n,
		     sts_fetch_done_fn done, void *arg)
{
	struct sts_fetch *fetch = malloc(sizeof(*fetch));

	if (!fetch) {
		done(arg, &(struct download_result){ "out of memory" });
		return;
	}
	*fetch = (struct sts_fetch){ .fetcher = fetcher,
				     .done = done,
				     .arg = arg,
				     .address_count = MIN(n, ADDRESSES_MAX),
				     .error = EDESTADDRREQ };
	snprintf(fetch->host, sizeof(fetch->host), "%s", host);
	memcpy(fetch->addresses, addresses, fetch->address_count * sizeof(*addresses));
	evtimer_assign(&fetch->deadline, fetcher->base, fetch_expire, fetch);
	evtimer_assign(&fetch->stagger, fetcher->base, attempts_advance, fetch);
	evtimer_assign(&fetch->session, fetcher->base, NULL, NULL);
	for (size_t i = 0; i < KEEL_COUNT(fetch->attempts); i++)
		evtimer_assign(&fetch->attempts[i], fetcher->base, NULL, NULL);
	TAILQ_INSERT_TAIL(&fetcher->fetches, fetch, link);
	if (event_add(&fetch->deadline, &(struct timeval){ .tv_sec = FETCH_SECONDS }))
		fetch_fail(fetch, "cannot start the download", ENOMEM);
	else
		waiting_start(fetcher);
}

struct sts_fetcher *sts_fetcher_new(const struct node *node, struct event_base *base)
{
	struct sts_fetcher *fetcher = malloc(sizeof(*fetcher));

	if (fetcher)
		*fetcher = (struct sts_fetcher){ node, base, TAILQ_HEAD_INITIALIZER(fetcher->fetches) };
	return fetcher;
}

void sts_fetcher_free(struct sts_fetcher **at)
{
	struct sts_fetcher *fetcher = keel_take(*at);

	if (!fetcher)
		return;
	for (struct sts_fetch *fetch = TAILQ_FIRST(&fetcher->fetches), *next; fetch; fetch = next) {
		next = TAILQ_NEXT(fetch, link);
		fetch_free(fetch);
	}
	free(fetcher);
}
