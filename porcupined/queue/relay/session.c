// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/relay/session.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/event_struct.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/node/confined_session.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define OUTPUT_HIGH (64u << 10) /* bytes that wait for the front before more is read from the store */
#define FRONT_LOST "the process that talks to other servers has ended"

/* It outlives a session that is closed during a report. */
struct session_link {
	struct relay_session *session; /* NULL once that is closed */
	struct outbound *outbound;
	int server;                 /* until it is connected */
	struct keel_buffer opening; /* the same */
	struct bufferevent *front;  /* from then until the session is over */
	struct event event;         /* for the connection, and then for an end that the front does not report */
	uint64_t number;            /* of confined_session_start() */
	struct session_progress progress;
	struct smtp_outcome *outcomes;
	bool is_reporting;
};

static void link_free(struct session_link *link)
{
	event_del(&link->event);
	keel_close_at(&link->server);
	keel_buffer_free(&link->opening);
	if (link->front)
		bufferevent_free(link->front);
	free(link);
}

void relay_session_close(struct relay_session *session)
{
	struct session_link *link = session->link;

	*session = (struct relay_session){ .report = session->report };
	if (!link)
		return;
	link->session = NULL;
	if (!link->is_reporting)
		link_free(link);
}

/* Returns false if the link is gone. */
static bool link_report(struct session_link *link, enum session_event event)
{
	link->is_reporting = true;
	link->session->report(link->session, event);
	link->is_reporting = false;
	if (link->session)
		return true;
	link_free(link);
	return false;
}

/* ---- an end without the front ---- */

static void loss_report(evutil_socket_t fd, short what, void *arg)
{
	struct session_link *link = arg;
	const size_t recipients = link->progress.recipients;

	link->progress.recipients = 0;
	for (size_t i = 0; i < recipients; i++)
		if (link->outcomes[i].fate == SMTP_FATE_OPEN)
			link->outcomes[i] = link->session->state.trouble;
	if (!recipients || link_report(link, SESSION_DONE))
		link_report(link, SESSION_CLOSED);
}

void relay_session_abandon(struct relay_session *session, const char *why)
{
	struct session_link *link = session->link;
	struct smtp_outcome *trouble = &session->state.trouble;

	if (link->progress.phase == SESSION_OVER)
		return;
	session->state.is_in_doubt = relay_session_is_in_doubt(session);
	if (trouble->fate == SMTP_FATE_OPEN && link->progress.phase != SESSION_QUITTING) {
		*trouble = (struct smtp_outcome){ .fate = SMTP_FATE_LATER, .status = "4.4.2" };
		snprintf(trouble->text, sizeof(trouble->text), "%s", why);
	}
	link->progress.phase = SESSION_OVER;
	if (link->front)
		bufferevent_free(keel_take(link->front));
	evtimer_assign(&link->event, link->outbound->base, loss_report, link);
	event_active(&link->event, EV_TIMEOUT, 0);
}

/* ---- orders ---- */

void relay_session_send(struct relay_session *session, enum session_order kind, const void *data, size_t len)
{
	struct session_link *link = session->link;
	const struct session_header header = { (uint32_t)len, kind };

	if (!link->front)
		return;
	if (bufferevent_write(link->front, &header, sizeof(header)) ||
	    (len && bufferevent_write(link->front, data, len)))
		relay_session_abandon(session, "out of memory");
	else if (kind == SESSION_DOT)
		link->progress.phase = SESSION_SENT;
}

void relay_session_mail(struct relay_session *session, struct session_envelope *envelope)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer payload = { 0 };
	struct session_link *link = session->link;
	struct codec c = codec_writer(&payload);

	link->outcomes = envelope->mail.outcomes;
	link->progress.recipients = envelope->mail.n;
	link->progress.is_probe = envelope->mail.is_probe;
	for (size_t i = 0; i < envelope->mail.n; i++)
		link->outcomes[i] = (struct smtp_outcome){ .fate = SMTP_FATE_OPEN };
	if (!link->front)
		return;
	keel_assert(link->progress.phase == SESSION_IDLE);
	link->progress.phase = SESSION_ENVELOPE;
	session_code_envelope(&c, envelope);
	if (codec_ok(&c))
		relay_session_send(session, SESSION_MAIL, payload.data, payload.len);
	else
		relay_session_abandon(session, "out of memory");
}

void relay_session_quit(struct relay_session *session)
{
	if (!session->link->front)
		return;
	keel_assert(session->link->progress.phase == SESSION_IDLE);
	session->link->progress.phase = SESSION_QUITTING;
	relay_session_send(session, SESSION_QUIT, NULL, 0);
}

bool relay_session_has_room(const struct relay_session *session)
{
	struct bufferevent *front = session->link->front;

	return front && evbuffer_get_length(bufferevent_get_output(front)) < OUTPUT_HIGH;
}

bool relay_session_is_in_doubt(const struct relay_session *session)
{
	return session->state.is_in_doubt || (session->link && session->link->progress.phase == SESSION_SENT);
}

/* ---- reports ---- */

static void report_refuse(struct relay_session *session)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };

	keel_count(&node_metric.front_refusals);
	keel_log_limited(&limit, KEEL_LOG_ERROR, "a front has exceeded its rights", "front", "outbound", "why",
			 "a report that is malformed or out of turn", NULL);
	session->has_crashed = true;
	relay_session_abandon(session, "the process that talks to other servers has failed");
}

static bool report_take(struct session_link *link, const struct session_header *header)
{
	struct evbuffer *input = bufferevent_get_input(link->front);
	const size_t size = sizeof(*header) + header->len, recipients = link->progress.recipients;
	const uint8_t *frame = evbuffer_pullup(input, (ssize_t)size);
	struct session_report report;
	struct codec c;

	if (!frame)
		return false;
	c = codec_reader(frame + sizeof(*header), header->len, NULL);
	if (!session_report_accept(&link->progress, header->kind, &c, &report))
		return false;
	evbuffer_drain(input, size);
	link->session->state = report.state;
	for (size_t i = 0; i < recipients; i++)
		link->outcomes[i] = report.outcomes[i];
	if (link->progress.phase == SESSION_OVER)
		bufferevent_free(keel_take(link->front));
	return true;
}

static void front_readable(struct bufferevent *front, void *arg)
{
	struct evbuffer *input = bufferevent_get_input(front);
	struct session_link *link = arg;
	struct session_header header;

	while (link->front && evbuffer_copyout(input, &header, sizeof(header)) == sizeof(header)) {
		const bool fits = header.len <= SESSION_REPORT_MAX;

		if (fits && evbuffer_get_length(input) < sizeof(header) + header.len)
			return;
		if (!fits || !report_take(link, &header)) {
			report_refuse(link->session);
			return;
		}
		if (!link_report(link, header.kind))
			return;
	}
}

static void front_drained(struct bufferevent *front, void *arg)
{
	struct session_link *link = arg;

	if (link->progress.phase == SESSION_SENDING)
		link_report(link, SESSION_DRAINED);
}

static void front_ended(struct bufferevent *front, short what, void *arg)
{
	struct session_link *link = arg;

	/* The front closes after its last report, which may not have been read yet. */
	if (what & BEV_EVENT_WRITING)
		return;
	link->session->has_crashed = confined_session_has_crashed(link->number);
	relay_session_abandon(link->session, FRONT_LOST);
}

/* ---- the beginning ---- */

static bool front_attach(struct session_link *link)
{
	struct outbound *outbound = link->outbound;
	int pair[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair))
		return false;
	if (!evutil_make_socket_nonblocking(pair[0]))
		link->front = bufferevent_socket_new(outbound->base, pair[0], BEV_OPT_CLOSE_ON_FREE);
	if (!link->front) {
		close(pair[0]);
		close(pair[1]);
		return false;
	}
	link->number = confined_session_start(outbound->node, CONFINED_SMTP, keel_take_fd(link->server), pair[1]);
	bufferevent_setcb(link->front, front_readable, front_drained, front_ended, link);
	bufferevent_set_max_single_write(link->front, OUTPUT_HIGH);
	return !bufferevent_enable(link->front, EV_READ | EV_WRITE);
}

static void connect_ended(evutil_socket_t fd, short what, void *arg)
{
	struct session_link *link = arg;
	struct relay_session *session = link->session;
	int error = ETIMEDOUT;

	if (what & EV_WRITE && getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){ sizeof(error) }))
		error = errno;
	if (!error && !front_attach(link))
		error = errno ? errno : ENOMEM;
	if (error) {
		session->connect_error = error;
		link_report(link, SESSION_UNREACHED);
		return;
	}
	session->is_connected = true;
	relay_session_send(session, SESSION_OPEN, link->opening.data, link->opening.len);
	keel_buffer_free(&link->opening);
}

static int link_connect(struct session_link *link, const struct sockaddr_storage *address, unsigned seconds)
{
	const socklen_t len = address->ss_family == AF_INET ? sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6);

	if (connect(link->server, (const struct sockaddr *)address, len) && errno != EINPROGRESS)
		return -errno;
	/* Otherwise the end of each message waits for the server's delayed ACK. */
	setsockopt(link->server, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
	return event_add(&link->event, &(struct timeval){ .tv_sec = seconds }) ? -ENOMEM : 0;
}

int relay_session_open(struct relay_session *session, struct outbound *outbound, int fd,
		       struct session_opening *opening, unsigned connect_seconds)
{
	struct session_link *link = calloc(1, sizeof(*link));
	struct codec c;
	int ret;

	keel_assert(!session->link);
	if (!link) {
		close(fd);
		return -ENOMEM;
	}
	link->session = session;
	link->outbound = outbound;
	link->server = fd;
	link->progress.needs_tls = opening->config.tls_needed;
	event_assign(&link->event, outbound->base, fd, EV_WRITE, connect_ended, link);
	c = codec_writer(&link->opening);
	session_code_opening(&c, opening);
	ret = codec_ok(&c) ? link_connect(link, &opening->address, connect_seconds) : -ENOMEM;
	if (ret)
		link_free(link);
	else
		session->link = link;
	return ret;
}
