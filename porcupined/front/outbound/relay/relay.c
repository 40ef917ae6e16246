// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A connection to a server that takes a domain's mail: from looking for one to its end. It goes from address to address until one takes
 * something, and sends all that is due.
 */
#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent_ssl.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/front/outbound/dispatch.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/endpoint.h"
#include "porcupined/front/outbound/delegation.h"
#include "porcupined/front/outbound/reach.h"
#include "porcupined/front/outbound/relay/relay.h"
#include "porcupined/front/outbound/relay/relay_route.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/tls.h"
#include "porcupined/mail/queue/queue.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define OUTPUT_LOW (64u << 10)
#define REST_MOST (64u << 10) /* octets that a server may have said before it closed */
#define CONNECT_SECONDS 30
#define BROKEN_MOST \
	3 /* messages in a row at which all servers of a domain went away, before that is taken for the domain's trouble */

static void run(struct relay *r);
static void connect_to(struct relay *r);
static void begin_tls(struct relay *r);
static void tls_failed(struct relay *r, const char *why);

/* ---- the end --------------------------------------------------------------------------------------------- */

static void disconnect(struct relay *r)
{
	struct bufferevent *bev = keel_take(r->bev);

	event_del(r->timer);
	relay_reader_close(&r->reader);
	smtp_client_free(&r->client);
	if (bev)
		bufferevent_free(bev);
	r->connected = r->securing = r->sending = r->ended = r->moving = r->answered = r->timed_out = false;
}

static void end(struct relay *r)
{
	struct outbound *o = r->o;

	disconnect(r);
	for (size_t i = 0; i < r->n; i++)
		dispatch_release(r->items[i], dispatch_now());
	*(r->previous ? &r->previous->next : &o->relays) = r->next;
	if (r->next)
		r->next->previous = r->previous;
	r->to->relays--;
	r->to->leaving -= r->leaving;
	r->to->detours -= r->deferring_servers > 0;
	o->relays_n--;
	keel_gauge_add(&node_metric.relays, -1);
	verification_exit(&r->verification);
	event_free(r->timer);
	rules_put(&r->rules);
	free(r);
	dispatch_soon(o);
}

/* The server was of no use: the next one, if this one has not done anything or has deferred the message. */
static void next_server(struct relay *r)
{
	const bool finished = r->deferring_servers ? !r->n : r->progress || r->leaving;

	disconnect(r);
	if (r->o->draining || finished)
		end(r);
	else
		hosts_next(&r->hosts);
}

static const char *relay_describe_tls(const struct relay *r)
{
	if (!r->connected || r->securing)
		return NULL;
	return verification_describe(&r->verification, bufferevent_openssl_get_ssl(r->bev));
}

static void remember(struct relay *r, const struct smtp_outcome *outcome)
{
	r->trouble.outcome = *outcome;
	r->trouble.outcome.tls = relay_describe_tls(r);
	strcpy(r->trouble.server, r->hosts.name);
}

static void give_up_server(struct relay *r, const char *status, const char *text)
{
	struct smtp_outcome outcome = { .fate = SMTP_FATE_LATER };

	snprintf(outcome.status, sizeof(outcome.status), "%s", status);
	snprintf(outcome.text, sizeof(outcome.text), "%s", text);
	remember(r, &outcome);
	keel_log(KEEL_LOG_INFO, "server not reached", "server", r->shown, "why", text, NULL);
	next_server(r);
}

/* No server is of use for any mail of the domain. */
static void give_up_domain(struct relay *r)
{
	struct smtp_outcome *outcome = &r->trouble.outcome;

	/* a smarthost that is not there, or is ourselves, is a mistake in the settings and not in an address */
	if (relay_next_hop(r) && outcome->fate == SMTP_FATE_REFUSED) {
		if (!r->hosts.any)
			snprintf(outcome->text, sizeof(outcome->text), "the next hop %.200s has no address",
				 r->hosts.name);
		outcome->fate = SMTP_FATE_LATER;
		strcpy(outcome->status, "4.3.5");
	}
	/* The operator may correct DNS and retry at once. */
	if (!r->hosts.any)
		dns_lookups_forget(resolver_lookups(r->o->resolver));
	if (r->to->relays - r->to->detours <= 1)
		reach_note_failure(r->o, r->to, &r->trouble);
	dispatch_fail(r->o, r->to, &r->trouble);
}

/* Ends a relay that has no server left. Its message must get an outcome, or the next relay would repeat it at once. */
static void relay_fail(struct relay *r)
{
	const bool message_suspect = r->n && !r->throttled;
	/* Some servers answer 421 to one connection too many: the other connections then take the message. */
	const bool surplus = r->throttled && r->to->relays - r->to->detours > 1;

	r->trouble.need = relay_tls_need(r);
	/* A server has answered for this message, so the domain is not down. */
	if (r->deferring_servers) {
		relay_settle_deferred(r);
		end(r);
		return;
	}
	if (message_suspect)
		r->to->broken++;
	/* If all servers went away at this message, other messages get a try of their own, unless it goes on so. */
	if (!message_suspect || r->to->broken > BROKEN_MOST)
		give_up_domain(r);
	if (r->n && !surplus) {
		for (size_t i = 0; i < r->n; i++)
			r->outcomes[i] = r->trouble.outcome;
		if (r->dismissed)
			settle(r->o, r->items, r->outcomes, r->n, r->trouble.server);
		else
			delegation_settle(r->o, r->items, r->n, &r->trouble, DELEGATION_MESSAGE);
		r->n = 0;
	}
	end(r);
}

static void reconnect_plain(struct relay *r, const char *why)
{
	keel_log(KEEL_LOG_INFO, "TLS failed; retrying without TLS", "server", r->shown, "why", why, NULL);
	disconnect(r);
	r->plain = true;
	connect_to(r);
}

/* The session is over. */
static void closed(struct relay *r)
{
	const struct smtp_outcome *trouble = smtp_client_trouble(r->client);

	if (relay_fall_back(r)) {
		reconnect_plain(r, trouble->text);
		return;
	}
	if (trouble->code == 421)
		dispatch_slow_down(r->to);
	if (r->moving) {
		next_server(r);
		return;
	}
	if (trouble->fate == SMTP_FATE_OPEN) {
		end(r);
		return;
	}
	keel_log(KEEL_LOG_INFO, "session ended early", "server", r->shown, "code", KEEL_N(trouble->code), "why",
		 trouble->text, NULL);
	/* Ourselves: servers behind us in the list are none for us (RFC 5321 5.1). One before us may be there again later. */
	if (r->trouble.outcome.fate == SMTP_FATE_OPEN)
		r->trouble.outcome = r->hosts.trouble;
	if (trouble->fate != SMTP_FATE_REFUSED || r->trouble.outcome.fate == SMTP_FATE_OPEN)
		remember(r, trouble);
	if (trouble->fate == SMTP_FATE_REFUSED) {
		relay_fail(r);
		return;
	}
	next_server(r);
}

/* ---- the connection ------------------------------------------------------------------------------------------- */

static void arm(struct relay *r)
{
	const unsigned most = r->rules->queue.timeout;
	const unsigned patience = r->client && r->connected ? smtp_client_patience(r->client) : CONNECT_SECONDS;

	event_add(r->timer, &(struct timeval){ .tv_sec = patience < most ? patience : most });
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
	struct relay *r = arg;

	if (!r->connected) {
		give_up_server(r, "4.4.1", "connection timed out");
	} else if (r->securing) {
		tls_failed(r, "timed out waiting for a reply");
	} else {
		r->timed_out = true;
		smtp_client_lost(r->client, "timed out waiting for a reply");
		run(r);
	}
}

static void on_read(struct bufferevent *bev, void *arg)
{
	run(arg);
}

static void put(struct relay *r, struct keel_buffer *out)
{
	if (out->len && bufferevent_write(r->bev, out->data, out->len))
		out->failed = -ENOMEM;
	out->len = 0;
}

static void send_more(struct relay *r)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out;

	keel_buffer_init(&out, 0);
	relay_body_send(r, &out);
	put(r, &out);
	if (out.failed)
		smtp_client_lost(r->client, "out of memory");
	run(r);
}

static void on_mail_read(struct relay *r)
{
	if (r->sending) {
		send_more(r);
		return;
	}
	bufferevent_enable(r->bev, EV_READ);
	run(r);
}

static void on_write(struct bufferevent *bev, void *arg)
{
	struct relay *r = arg;

	if (r->sending)
		send_more(r);
}

/* The handshake failed, or the server did not like us: RFC 7435 4 wants the mail to go all the same, if nothing says otherwise. */
static void tls_failed(struct relay *r, const char *why)
{
	const unsigned long code = bufferevent_get_openssl_error(r->bev);
	const char *reason = code ? ERR_reason_error_string(code) : NULL;
	char text[128];

	verification_explain(&r->verification, bufferevent_openssl_get_ssl(r->bev), reason ? reason : why, text,
			     sizeof(text));
	ERR_clear_error();
	if (r->config.tls_needed) {
		give_up_server(r, "4.7.5", text);
		return;
	}
	reconnect_plain(r, text);
}

/* A server that has had enough of a message says so and closes: writing fails, and what it said has not been read yet. */
static void read_rest(struct relay *r)
{
	struct evbuffer *in = bufferevent_get_input(r->bev);
	SSL *ssl = bufferevent_openssl_get_ssl(r->bev);
	uint8_t data[4096];
	ssize_t n;

	/* else only the bufferevent may add to it */
	evbuffer_unfreeze(in, 0);
	do {
		n = ssl ? SSL_read(ssl, data, sizeof(data))
			: recv(bufferevent_getfd(r->bev), data, sizeof(data), MSG_DONTWAIT);
	} while (n > 0 && !evbuffer_add(in, data, (size_t)n) && evbuffer_get_length(in) < REST_MOST);
	ERR_clear_error();
}

static void on_event(struct bufferevent *bev, short what, void *arg)
{
	struct relay *r = arg;

	if (what & BEV_EVENT_CONNECTED && !r->connected && r->config.implicit_tls) {
		r->connected = true;
		begin_tls(r);
	} else if (what & BEV_EVENT_CONNECTED) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out;

		keel_buffer_init(&out, 0);
		if (r->securing)
			smtp_client_secured(r->client, &out);
		r->connected = true;
		r->securing = false;
		put(r, &out);
		run(r);
	} else if (r->securing) {
		tls_failed(r, "connection lost");
	} else if (!r->connected) {
		give_up_server(r, "4.4.1", strerror(EVUTIL_SOCKET_ERROR()));
	} else {
		if (what & BEV_EVENT_ERROR)
			read_rest(r);
		r->ended = true;
		run(r);
	}
}

static void watch(struct relay *r)
{
	bufferevent_setcb(r->bev, on_read, on_write, on_event, r);
	bufferevent_setwatermark(r->bev, EV_WRITE, OUTPUT_LOW, 0);
	bufferevent_enable(r->bev, EV_READ | EV_WRITE);
	arm(r);
}

/* The server has said that it is ready for the handshake: so it has all that was sent. */
static void begin_tls(struct relay *r)
{
	const bool verify = relay_tls(r) == QUEUE_TLS_VERIFIED;
	SSL *ssl;

	if (r->verification.demand >= VERIFY_STS)
		ssl = verification_session_new(&r->verification, r->o->tls_verified, &r->address.to.any);
	else
		ssl = tls_client_session(verify ? r->o->tls_verified : r->o->tls, r->hosts.name, &r->address.to.any);
	if (!route_tls_begin(&r->bev, ssl)) {
		give_up_server(r, "4.3.0", "out of memory");
		return;
	}
	r->securing = true;
	watch(r);
}

static void run(struct relay *r)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out;
	struct evbuffer *in = bufferevent_get_input(r->bev);
	const bool halfway = smtp_client_halfway(r->client);
	const size_t n = evbuffer_get_length(in);
	const uint8_t *at = n ? evbuffer_pullup(in, -1) : NULL, *end_of_input = at ? at + n : NULL;

	keel_buffer_init(&out, 0);
	for (;;) {
		switch (smtp_client_step(r->client, &at, end_of_input, &out)) {
		case SMTP_CLIENT_INPUT:
			if (r->ended) {
				smtp_client_lost(r->client, "the server has closed the connection");
				break;
			}
			evbuffer_drain(in, n);
			put(r, &out);
			/* a piece of an answer earns no more time */
			if (!halfway || !smtp_client_halfway(r->client))
				arm(r);
			return;
		case SMTP_CLIENT_READY:
			reach_note_session(r->o, r->to);
			if (r->ended)
				smtp_client_lost(r->client, "the server has closed the connection");
			else if (!relay_message_next(r, &out))
				smtp_client_quit(r->client, &out);
			if (r->ended || !r->reader || !r->reader->pending)
				break;
			/* The server is not to blame for this wait, and the client uses no input during it. */
			evbuffer_drain(in, n - (size_t)(end_of_input - at));
			put(r, &out);
			event_del(r->timer);
			bufferevent_disable(r->bev, EV_READ);
			return;
		case SMTP_CLIENT_BODY:
			relay_body_begin(r, &out);
			break;
		case SMTP_CLIENT_DONE:
			for (size_t i = 0; i < r->n; i++)
				r->outcomes[i].tls = relay_describe_tls(r);
			relay_message_done(r);
			break;
		case SMTP_CLIENT_TLS:
			begin_tls(r);
			return;
		case SMTP_CLIENT_CLOSE:
			closed(r);
			return;
		}
	}
}

/* ---- the beginning ------------------------------------------------------------------------------------------------ */

static void relay_connect_failed(struct relay *r, int error)
{
	/* A node with one address family cannot try the other. That must not hide why the previous address failed. */
	const bool no_route = error == ENETUNREACH || error == EADDRNOTAVAIL || error == EAFNOSUPPORT;

	if (no_route && r->trouble.outcome.fate == SMTP_FATE_LATER)
		next_server(r);
	else
		give_up_server(r, "4.4.1", strerror(error));
}

static void connect_to(struct relay *r)
{
	char peer[KEEL_ENDPOINT_TEXT], why[200];
	uint64_t key;

	keel_endpoint_peer(&r->address.to.any, peer, &key);
	snprintf(r->shown, sizeof(r->shown), "%s[%s]", r->hosts.name, peer);
	r->config = route_client_config(r->o, r->route, r->rules, &r->address);
	r->config.tls_needed |= r->verification.demand != VERIFY_NOTHING;
	r->config.starttls = !r->plain || r->config.tls_needed;
	r->client = smtp_client_new(&r->config);
	r->bev = bufferevent_socket_new(r->o->base, -1, BEV_OPT_CLOSE_ON_FREE);
	if (!r->client || !r->bev) {
		give_up_server(r, "4.3.0", "out of memory");
		return;
	}
	if (!route_bind(r->route, r->rules, r->bev, &r->address, why, sizeof(why))) {
		give_up_server(r, "4.3.5", why);
		return;
	}
	watch(r);
	if (bufferevent_socket_connect(r->bev, &r->address.to.any, (int)r->address.len))
		relay_connect_failed(r, errno);
	else /* or the end of each message waits for the server's delayed ACK */
		setsockopt(bufferevent_getfd(r->bev), IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof(int));
}

static void relay_host_checked(struct verification *verification, const char *refusal)
{
	struct relay *r = KEEL_CONTAINER_OF(verification, struct relay, verification);

	if (!refusal) {
		connect_to(r);
		return;
	}
	snprintf(r->shown, sizeof(r->shown), "%s", r->hosts.name);
	give_up_server(r, "4.7.5", refusal);
}

static void on_host(struct hosts *hosts, const struct resolver_address *address)
{
	struct relay *r = KEEL_CONTAINER_OF(hosts, struct relay, hosts);

	if (r->o->draining) {
		end(r);
		return;
	}
	if (address) {
		r->address = *address;
		r->plain = r->to->tls_broken && dispatch_now() < r->to->plain_until;
		verification_check_host(&r->verification, hosts->name, hosts->is_signed, relay_host_checked);
		return;
	}
	/* what a server said tells more than that another one was not found */
	if (r->trouble.outcome.fate == SMTP_FATE_OPEN)
		r->trouble.outcome = hosts->trouble;
	relay_fail(r);
}

void relay_start(struct outbound *o, struct destination *d)
{
	struct relay *r;

	/* A later tick starts the relay, so that no connection is kept from other mail meanwhile. */
	if (!d->tls_optional && verifier_is_waiting(o->verifier, d->domain))
		return;
	r = calloc(1, sizeof(*r));
	if (r)
		r->timer = evtimer_new(o->base, on_timer, r);
	if (!r || !r->timer) {
		free(r);
		return; /* the next tick tries again */
	}
	r->o = o;
	r->to = d;
	r->read_done = on_mail_read;
	r->may_fall_back = d->tls_broken;
	r->rules = rules_get(o->rules);
	r->route = routes_get(&r->rules->routes, d->route);
	r->next = o->relays;
	if (o->relays)
		o->relays->previous = r;
	o->relays = r;
	o->relays_n++;
	d->relays++;
	keel_gauge_add(&node_metric.relays, 1);
	r->hosts = (struct hosts){ .resolver = o->resolver,
				   .family = r->route ? r->route->family : AF_UNSPEC,
				   .hostname = r->rules->hostname,
				   .port = r->rules->queue.port,
				   .found = on_host,
				   .is_peer = route_is_peer,
				   .arg = o->node->mail };
	verification_init(&r->verification, o->verifier, &r->rules->queue, relay_next_hop(r) ? NULL : d->domain,
			  d->tls_optional);
	if (relay_next_hop(r))
		r->hosts.source = RESOLVER_HOSTS;
	else if (r->verification.uses_dane)
		r->hosts.source = RESOLVER_VALIDATED;
	hosts_begin(&r->hosts, d->domain, relay_next_hop(r));
}

/* Has the server got some of a message, or all of it and not answered? */
static bool is_sending(const struct relay *r)
{
	return r->reader || (r->client && smtp_client_in_doubt(r->client));
}

void relay_end_idle(struct outbound *o, bool all)
{
	for (struct relay *r = o->relays, *next; r; r = next) {
		next = r->next;
		/* one that looks for a server hears from the resolver */
		if ((all || !is_sending(r)) && (r->bev || r->verification.pending))
			end(r);
	}
}

void relay_end_waiting(struct outbound *o)
{
	for (struct relay *r = o->relays, *next; r; r = next) {
		/* A new relay would repeat the attempts of one that has already tried a host. */
		const bool fresh = !r->n && r->trouble.outcome.fate == SMTP_FATE_OPEN;

		next = r->next;
		if (fresh && r->verification.waiter.domain && verifier_is_waiting(o->verifier, r->to->domain))
			end(r);
	}
}
