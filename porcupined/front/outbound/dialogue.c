// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/outbound/dialogue.h"

#include <errno.h>
#include <event2/event_struct.h>
#include <openssl/err.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "porcupined/front/net/served.h"
#include "porcupined/front/outbound/stream.h"
#include "porcupined/front/outbound/trust.h"
#include "porcupined/front/outbound/wire.h"
#include "porcupined/net/loop.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

#define READ_SIZE (64u << 10)
#define OUTPUT_HIGH (128u << 10) /* bytes for the server, above which no further order is taken */

enum stage {
	STAGE_WAITING, /* for an order; the server is not to blame for this time, and its input is not used */
	STAGE_SECURING,
	STAGE_TALKING,
	STAGE_SENDING, /* the body */
	STAGE_OVER,
};

struct dialogue {
	struct loop *loop;
	enum stage stage;
	int core;
	uint64_t number;
	struct stream server;
	struct event core_event, server_event, timer;
	struct keel_buffer orders;
	struct keel_buffer opening_frame, envelope_frame; /* the next two point into these */
	struct session_opening opening;
	struct session_envelope envelope;
	struct session_report report;
	struct smtp_client *client;
	struct wire wire;
	char peer[KEEL_ENDPOINT_TEXT];
};

/* ---- to the core ---- */

/* The core reads all the time, so this wait ends. */
static void report_send(struct dialogue *dialogue, enum session_event event)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer frame = { 0 };
	struct session_state *state = &dialogue->report.state;
	struct session_header header = { .kind = event };
	struct codec c = codec_writer(&frame);

	if (event != SESSION_TLS_FAILED)
		state->trouble = *smtp_client_trouble(dialogue->client);
	state->is_in_doubt = smtp_client_in_doubt(dialogue->client);
	state->offers_eight_bit = smtp_client_eight_bit(dialogue->client);
	state->has_ended = dialogue->server.has_ended;
	keel_buffer_append(&frame, &header, sizeof(header));
	session_code_report(&c, &dialogue->report, dialogue->envelope.mail.n);
	if (!frame.failed) {
		header.len = (uint32_t)(frame.len - sizeof(header));
		memcpy(frame.data, &header, sizeof(header));
	}
	if (frame.failed || TEMP_FAILURE_RETRY(write(dialogue->core, frame.data, frame.len)) != (ssize_t)frame.len)
		dialogue->stage = STAGE_OVER;
}

/* ---- with the server ---- */

static void timer_start(struct dialogue *dialogue)
{
	const unsigned seconds = MIN(smtp_client_patience(dialogue->client), dialogue->opening.timeout);

	event_add(&dialogue->timer, &(struct timeval){ .tv_sec = seconds });
}

static void tls_fail(struct dialogue *dialogue, const char *why)
{
	struct smtp_outcome *trouble = &dialogue->report.state.trouble;

	*trouble = (struct smtp_outcome){ .fate = SMTP_FATE_LATER, .status = "4.7.5" };
	trust_explain(dialogue->server.ssl, dialogue->opening.proof, why, trouble->text, sizeof(trouble->text));
	dialogue->stage = STAGE_OVER;
	report_send(dialogue, SESSION_TLS_FAILED);
}

/* The server has said that it is ready for the handshake, so it has all that was sent. */
static void tls_begin(struct dialogue *dialogue)
{
	struct stream *server = &dialogue->server;

	server->ssl = trust_client_new(&dialogue->opening);
	if (!server->ssl || !SSL_set_fd(server->ssl, server->fd) || server->has_ended) {
		smtp_client_lost(dialogue->client,
				 server->has_ended ? "the server has closed the connection" : "out of memory");
		return;
	}
	SSL_set_mode(server->ssl, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
	server->out.len = 0;
	server->read_needs_write = true;
	dialogue->stage = STAGE_SECURING;
	timer_start(dialogue);
}

/* Returns false if the client needs more input. */
static bool event_handle(struct dialogue *dialogue, enum smtp_client_event event)
{
	if (dialogue->server.has_ended && (event == SMTP_CLIENT_INPUT || event == SMTP_CLIENT_READY)) {
		smtp_client_lost(dialogue->client, "the server has closed the connection");
		return true;
	}
	switch (event) {
	case SMTP_CLIENT_INPUT:
		return false;
	case SMTP_CLIENT_TLS:
		tls_begin(dialogue);
		break;
	case SMTP_CLIENT_READY:
		event_del(&dialogue->timer);
		dialogue->stage = STAGE_WAITING;
		report_send(dialogue, SESSION_READY);
		break;
	case SMTP_CLIENT_BODY:
		dialogue->stage = STAGE_SENDING;
		report_send(dialogue, SESSION_BODY);
		break;
	case SMTP_CLIENT_DONE:
		dialogue->stage = STAGE_TALKING;
		report_send(dialogue, SESSION_DONE);
		dialogue->envelope.mail.n = 0;
		break;
	case SMTP_CLIENT_CLOSE:
		dialogue->stage = STAGE_OVER;
		report_send(dialogue, SESSION_CLOSED);
		break;
	}
	return true;
}

static bool dialogue_is_talking(const struct dialogue *dialogue)
{
	return dialogue->stage == STAGE_TALKING || dialogue->stage == STAGE_SENDING;
}

/* After anything that the client may act on. */
static void client_run(struct dialogue *dialogue)
{
	struct stream *server = &dialogue->server;
	const bool was_halfway = smtp_client_halfway(dialogue->client);
	const uint8_t *at = server->in.data, *end = at ? at + server->in.len : NULL;
	bool goes_on = true;

	while (goes_on && dialogue_is_talking(dialogue))
		goes_on = event_handle(dialogue, smtp_client_step(dialogue->client, &at, end, &server->out));
	if (at)
		keel_buffer_drop(&server->in, (size_t)(at - server->in.data));
	/* A piece of an answer earns no more time. */
	if (!goes_on && !(was_halfway && smtp_client_halfway(dialogue->client)))
		timer_start(dialogue);
}

static void handshake_run(struct dialogue *dialogue)
{
	const int ret = stream_handshake(&dialogue->server);

	if (ret == -EPROTO)
		tls_fail(dialogue, "connection lost");
	if (ret)
		return;
	dialogue->report.state.has_tls = true;
	dialogue->stage = STAGE_TALKING;
	smtp_client_secured(dialogue->client, &dialogue->server.out);
	client_run(dialogue);
}

/* ---- from the core ---- */

static bool peer_is_node(void *mail, const char *name)
{
	return mail_has_node(mail, name);
}

static struct codec frame_keep(struct keel_buffer *kept, const uint8_t *data, size_t len)
{
	keel_buffer_clear(kept);
	keel_buffer_append(kept, data, len);
	return codec_reader(kept->data, kept->len, NULL);
}

static void opening_take(struct dialogue *dialogue, const uint8_t *data, size_t len)
{
	struct codec c = frame_keep(&dialogue->opening_frame, data, len);
	struct session_opening *opening = &dialogue->opening;
	uint64_t key;

	session_code_opening(&c, opening);
	opening->config.is_peer = peer_is_node;
	opening->config.arg = dialogue->loop->node->mail;
	keel_endpoint_peer((const struct sockaddr *)&opening->address, dialogue->peer, &key);
	dialogue->client = codec_finish(&c) ? NULL : smtp_client_new(&opening->config);
	dialogue->stage = dialogue->client ? STAGE_TALKING : STAGE_OVER;
	if (dialogue->client && opening->config.implicit_tls)
		tls_begin(dialogue);
}

static void envelope_take(struct dialogue *dialogue, const uint8_t *data, size_t len)
{
	struct codec c = frame_keep(&dialogue->envelope_frame, data, len);
	struct session_envelope *envelope = &dialogue->envelope;

	session_code_envelope(&c, envelope);
	envelope->mail.outcomes = dialogue->report.outcomes;
	wire_exit(&dialogue->wire);
	if (codec_finish(&c) || wire_init(&dialogue->wire, envelope->seven_bit)) {
		dialogue->stage = STAGE_OVER;
		return;
	}
	if (*envelope->author && from_rewrite_init(&dialogue->wire.from, envelope->author)) {
		dialogue->stage = STAGE_OVER;
		return;
	}
	dialogue->stage = STAGE_TALKING;
	smtp_client_mail(dialogue->client, &envelope->mail, &dialogue->server.out);
}

static void body_take(struct dialogue *dialogue, enum session_order kind, const uint8_t *data, size_t len)
{
	struct keel_buffer *out = &dialogue->server.out, *text = &dialogue->wire.out;

	if (kind == SESSION_DOT)
		smtp_client_body_end(dialogue->client, out);
	else if (kind == SESSION_FIELDS)
		smtp_client_body(dialogue->client, data, len, out);
	else if (wire_feed(&dialogue->wire, data, len))
		smtp_client_lost(dialogue->client, "out of memory");
	else if (text->len)
		smtp_client_body(dialogue->client, text->data, text->len, out);
}

static void order_run(struct dialogue *dialogue, enum session_order kind, const uint8_t *data, size_t len)
{
	const bool is_body = kind == SESSION_FIELDS || kind == SESSION_TEXT || kind == SESSION_DOT;

	/* The server has ended the transaction while this was on its way. */
	if (is_body && dialogue->stage != STAGE_SENDING)
		return;
	keel_assert(is_body || dialogue->stage == STAGE_WAITING);
	if (is_body) {
		body_take(dialogue, kind, data, len);
	} else if (kind == SESSION_OPEN) {
		opening_take(dialogue, data, len);
	} else if (kind == SESSION_MAIL) {
		envelope_take(dialogue, data, len);
	} else {
		dialogue->stage = STAGE_TALKING;
		smtp_client_quit(dialogue->client, &dialogue->server.out);
	}
	if (dialogue_is_talking(dialogue))
		client_run(dialogue);
}

static void orders_read(struct dialogue *dialogue)
{
	struct keel_buffer *orders = &dialogue->orders;
	struct session_header header;
	size_t used = 0;
	ssize_t n = 0;

	if (!keel_buffer_reserve(orders, READ_SIZE))
		n = recv(dialogue->core, orders->data + orders->len, READ_SIZE, MSG_DONTWAIT);
	if (n > 0)
		orders->len += (size_t)n;
	else if (!n || (errno != EAGAIN && errno != EINTR))
		dialogue->stage = STAGE_OVER;
	while (dialogue->stage != STAGE_OVER && orders->len - used >= sizeof(header)) {
		memcpy(&header, orders->data + used, sizeof(header));
		if (orders->len - used - sizeof(header) < header.len)
			break;
		order_run(dialogue, header.kind, orders->data + used + sizeof(header), header.len);
		used += sizeof(header) + header.len;
	}
	keel_buffer_drop(orders, used);
}

/* ---- events ---- */

static void dialogue_free(struct dialogue *dialogue)
{
	event_del(&dialogue->core_event);
	event_del(&dialogue->server_event);
	event_del(&dialogue->timer);
	stream_close(&dialogue->server);
	close(dialogue->core);
	smtp_client_free(&dialogue->client);
	wire_exit(&dialogue->wire);
	keel_buffer_free(&dialogue->opening.tlsa);
	keel_buffer_free(&dialogue->orders);
	keel_buffer_free(&dialogue->opening_frame);
	keel_buffer_free(&dialogue->envelope_frame);
	loop_one_less(dialogue->loop);
	free(dialogue);
}

static void dialogue_wake(evutil_socket_t fd, short what, void *arg);

static bool events_update(struct dialogue *dialogue)
{
	struct event *event = &dialogue->server_event;
	const short wanted = stream_events(&dialogue->server, dialogue->stage != STAGE_WAITING);
	const bool takes_orders = dialogue->stage != STAGE_SENDING || dialogue->server.out.len < OUTPUT_HIGH;

	if (takes_orders ? event_add(&dialogue->core_event, NULL) : event_del(&dialogue->core_event))
		return false;
	if (wanted == (event_get_events(event) & ~EV_PERSIST))
		return true;
	event_del(event);
	event_assign(event, dialogue->loop->base, dialogue->server.fd, (short)(wanted | EV_PERSIST), dialogue_wake,
		     dialogue);
	return !wanted || !event_add(event, NULL);
}

static void timeout_handle(struct dialogue *dialogue)
{
	static const char why[] = "timed out waiting for a reply";

	if (dialogue->stage == STAGE_SECURING) {
		ERR_clear_error();
		tls_fail(dialogue, why);
		return;
	}
	dialogue->report.state.has_timed_out = true;
	smtp_client_lost(dialogue->client, why);
	client_run(dialogue);
}

static void dialogue_wake(evutil_socket_t fd, short what, void *arg)
{
	struct dialogue *dialogue = arg;

	served_set(dialogue->peer);
	*served_session = dialogue->number;
	if (what & EV_TIMEOUT)
		timeout_handle(dialogue);
	else if (fd == dialogue->core)
		orders_read(dialogue);
	else if (dialogue->stage == STAGE_SECURING)
		handshake_run(dialogue);
	else if (dialogue_is_talking(dialogue) && stream_read(&dialogue->server))
		client_run(dialogue);
	if (dialogue->stage != STAGE_OVER)
		stream_write(&dialogue->server);
	if (dialogue_is_talking(dialogue) && dialogue->server.has_ended)
		client_run(dialogue);
	*served_session = 0;
	if (dialogue->stage == STAGE_OVER || !events_update(dialogue))
		dialogue_free(dialogue);
}

void dialogue_start(struct loop *loop, int server, int core, uint64_t number)
{
	struct dialogue *dialogue = calloc(1, sizeof(*dialogue));

	if (!dialogue) {
		close(server);
		close(core);
		return;
	}
	dialogue->loop = loop;
	dialogue->core = core;
	dialogue->number = number;
	dialogue->server.fd = server;
	loop->connections++;
	event_assign(&dialogue->core_event, loop->base, core, EV_READ | EV_PERSIST, dialogue_wake, dialogue);
	event_assign(&dialogue->server_event, loop->base, server, EV_PERSIST, dialogue_wake, dialogue);
	evtimer_assign(&dialogue->timer, loop->base, dialogue_wake, dialogue);
	if (!events_update(dialogue))
		dialogue_free(dialogue);
}
