// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/outbound/relay/probe.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent_ssl.h>
#include <openssl/err.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "porcupined/front/outbound/relay/relay_route.h"
#include "porcupined/node/tls.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

#define PROBE_SECONDS 30  /* for all addresses; some servers delay their greeting and each refusal by 5 seconds */
#define CONNECT_SECONDS 5 /* so that an address that drops packets leaves time for the next one */
#define QUIT_SECONDS 1

static void probe_connect(struct probe *probe);
static void probe_watch(struct probe *probe);

static void probe_disconnect(struct probe *probe)
{
	if (probe->timer)
		event_free(keel_take(probe->timer));
	if (probe->bev)
		bufferevent_free(keel_take(probe->bev));
	smtp_client_free(&probe->client);
	probe->connected = probe->securing = false;
}

static bool probe_is_over(const struct probe *probe)
{
	return probe->answered || probe->outbound->draining || dispatch_now() >= probe->deadline;
}

/* Leaves the current address. why is its fault, unless the server has answered; it may point into the client. */
static void probe_leave(struct probe *probe, const char *why)
{
	if (!probe->answered) {
		probe->outcome = (struct smtp_outcome){ .fate = SMTP_FATE_LATER };
		snprintf(probe->outcome.text, sizeof(probe->outcome.text), "%s", why);
	}
	probe_disconnect(probe);
	if (probe_is_over(probe))
		probe->done(probe);
	else
		hosts_next(&probe->hosts);
}

void probe_cancel(struct probe *probe)
{
	if (probe->bev)
		probe_leave(probe, "the node is stopping");
}

static void probe_arm(struct probe *probe, unsigned seconds)
{
	const uint64_t now = dispatch_now();
	const uint64_t left = probe->deadline > now ? probe->deadline - now : 0;

	event_add(probe->timer, &(struct timeval){ .tv_sec = (time_t)MIN(left, seconds) });
}

static void probe_tls_begin(struct probe *probe)
{
	const struct outbound *o = probe->outbound;
	const bool verifies = route_tls_policy(probe->route, probe->rules) == QUEUE_TLS_VERIFIED;
	SSL *ssl = tls_client_session(verifies ? o->tls_verified : o->tls, probe->hosts.name, &probe->address.to.any);

	if (!route_tls_begin(&probe->bev, ssl)) {
		probe_leave(probe, "out of memory");
		return;
	}
	probe->securing = true;
	probe_watch(probe);
}

static void probe_tls_fail(struct probe *probe)
{
	const struct verification none = { 0 };
	const char *reason = ERR_reason_error_string(bufferevent_get_openssl_error(probe->bev));
	char why[200];

	verification_explain(&none, bufferevent_openssl_get_ssl(probe->bev), reason ? reason : "connection lost", why,
			     sizeof(why));
	ERR_clear_error();
	if (probe->config.tls_needed) {
		probe_leave(probe, why);
		return;
	}
	/* The message would go without TLS too. */
	probe_disconnect(probe);
	probe->plain = true;
	probe_connect(probe);
}

static void probe_ask(struct probe *probe, struct keel_buffer *out)
{
	const struct smtp_client_mail mail = { .sender = probe->sender,
					       .recipients = &probe->recipient,
					       .outcomes = &probe->outcome,
					       .n = 1,
					       .is_probe = true };

	probe->asked = true;
	if (probe->answered)
		smtp_client_quit(probe->client, out);
	else
		smtp_client_mail(probe->client, &mail, out);
}

/* Sends out, and what the server's input calls for. */
static void probe_run(struct probe *probe, struct keel_buffer *out)
{
	struct evbuffer *in = bufferevent_get_input(probe->bev);
	const struct smtp_outcome *trouble = smtp_client_trouble(probe->client);
	const size_t n = evbuffer_get_length(in);
	const uint8_t *at = n ? evbuffer_pullup(in, -1) : NULL, *end = at ? at + n : NULL;

	for (;;) {
		switch (smtp_client_step(probe->client, &at, end, out)) {
		case SMTP_CLIENT_INPUT:
			evbuffer_drain(in, n);
			if (out->len && bufferevent_write(probe->bev, out->data, out->len))
				probe_leave(probe, "out of memory");
			return;
		case SMTP_CLIENT_READY:
			probe_ask(probe, out);
			break;
		case SMTP_CLIENT_DONE:
			probe->answered = trouble->fate == SMTP_FATE_OPEN;
			probe_arm(probe, QUIT_SECONDS);
			break;
		case SMTP_CLIENT_TLS:
			probe_tls_begin(probe);
			return;
		case SMTP_CLIENT_BODY:
		case SMTP_CLIENT_CLOSE:
			probe_leave(probe, trouble->text);
			return;
		}
	}
}

static void probe_on_read(struct bufferevent *bev, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out = { 0 };

	probe_run(arg, &out);
}

static void probe_on_connected(struct probe *probe)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out = { 0 };
	const bool handshake_is_due = probe->config.implicit_tls && !probe->connected;

	probe->connected = true;
	probe_arm(probe, PROBE_SECONDS);
	if (handshake_is_due) {
		probe_tls_begin(probe);
		return;
	}
	probe->securing = false;
	smtp_client_secured(probe->client, &out);
	probe_run(probe, &out);
}

static void probe_on_event(struct bufferevent *bev, short what, void *arg)
{
	struct probe *probe = arg;

	if (what & BEV_EVENT_CONNECTED)
		probe_on_connected(probe);
	else if (probe->securing)
		probe_tls_fail(probe);
	else if (!probe->connected)
		probe_leave(probe, strerror(EVUTIL_SOCKET_ERROR()));
	else if (smtp_client_trouble(probe->client)->fate != SMTP_FATE_OPEN)
		probe_leave(probe, smtp_client_trouble(probe->client)->text);
	else
		probe_leave(probe, "the server has closed the connection");
}

static void probe_on_timer(evutil_socket_t fd, short what, void *arg)
{
	struct probe *probe = arg;

	probe_leave(probe, probe->connected ? "timed out waiting for a reply" : "connection timed out");
}

static void probe_watch(struct probe *probe)
{
	bufferevent_setcb(probe->bev, probe_on_read, NULL, probe_on_event, probe);
	bufferevent_enable(probe->bev, EV_READ | EV_WRITE);
}

static void probe_connect(struct probe *probe)
{
	const struct outbound *o = probe->outbound;
	char why[200];

	probe->config = route_client_config(o, probe->route, probe->rules, &probe->address);
	probe->config.starttls = !probe->plain;
	probe->client = smtp_client_new(&probe->config);
	probe->bev = bufferevent_socket_new(o->base, -1, BEV_OPT_CLOSE_ON_FREE);
	probe->timer = evtimer_new(o->base, probe_on_timer, probe);
	if (!probe->client || !probe->bev || !probe->timer) {
		probe_leave(probe, "out of memory");
		return;
	}
	if (!route_bind(probe->route, probe->rules, probe->bev, &probe->address, why, sizeof(why))) {
		probe_leave(probe, why);
		return;
	}
	probe_watch(probe);
	probe_arm(probe, CONNECT_SECONDS);
	if (bufferevent_socket_connect(probe->bev, &probe->address.to.any, (int)probe->address.len))
		probe_leave(probe, strerror(errno));
}

static void probe_on_host(struct hosts *hosts, const struct resolver_address *address)
{
	struct probe *probe = KEEL_CONTAINER_OF(hosts, struct probe, hosts);

	if (address && !probe_is_over(probe)) {
		probe->address = *address;
		probe->plain = false;
		probe_connect(probe);
		return;
	}
	if (probe->outcome.fate == SMTP_FATE_OPEN)
		probe->outcome = hosts->trouble;
	probe->done(probe);
}

void probe_start(struct probe *probe)
{
	const struct rules *rules = probe->rules;

	probe->deadline = dispatch_now() + MIN(PROBE_SECONDS, rules->queue.timeout + 1);
	probe->hosts = (struct hosts){ .resolver = probe->outbound->resolver,
				       .source = RESOLVER_HOSTS,
				       .family = probe->route->family,
				       .hostname = rules->hostname,
				       .port = rules->queue.port,
				       .found = probe_on_host };
	hosts_begin(&probe->hosts, "", probe->route->hop);
}
