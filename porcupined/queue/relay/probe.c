// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/relay/probe.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "porcupined/queue/relay/relay_route.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

#define PROBE_SECONDS 30  /* for all addresses; some servers delay their greeting and each refusal by 5 seconds */
#define CONNECT_SECONDS 5 /* so that an address that drops packets leaves time for the next one */
#define QUIT_SECONDS 1

static void probe_connect(struct probe *probe);

static void probe_disconnect(struct probe *probe)
{
	if (probe->timer)
		event_free(keel_take(probe->timer));
	relay_session_close(&probe->session);
}

static bool probe_is_over(const struct probe *probe)
{
	return probe->answered || probe->outbound->draining || dispatch_now() >= probe->deadline;
}

/* Leaves the current address. why is its fault, unless the server has answered; it may point into the session. */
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
	if (probe->session.link)
		probe_leave(probe, "the node is stopping");
}

static void probe_arm(struct probe *probe, unsigned seconds)
{
	const uint64_t now = dispatch_now();
	const uint64_t left = probe->deadline > now ? probe->deadline - now : 0;

	event_add(probe->timer, &(struct timeval){ .tv_sec = (time_t)MIN(left, seconds) });
}

static void probe_tls_fail(struct probe *probe)
{
	if (probe->needs_tls) {
		probe_leave(probe, probe->session.state.trouble.text);
		return;
	}
	/* The message would go without TLS too. */
	probe_disconnect(probe);
	probe->plain = true;
	probe_connect(probe);
}

static void probe_ask(struct probe *probe)
{
	struct session_envelope envelope = {
		.mail = { .sender = probe->sender, .outcomes = &probe->outcome, .n = 1, .is_probe = true },
		.recipients = { probe->recipient },
	};

	probe->asked = true;
	if (probe->answered)
		relay_session_quit(&probe->session);
	else
		relay_session_mail(&probe->session, &envelope);
}

static void probe_on_session(struct relay_session *session, enum session_event event)
{
	struct probe *probe = KEEL_CONTAINER_OF(session, struct probe, session);
	const struct smtp_outcome *trouble = &session->state.trouble;
	const int error = session->connect_error;

	if (event == SESSION_READY) {
		probe_ask(probe);
	} else if (event == SESSION_DONE) {
		probe->answered = trouble->fate == SMTP_FATE_OPEN;
		probe_arm(probe, QUIT_SECONDS);
	} else if (event == SESSION_TLS_FAILED) {
		probe_tls_fail(probe);
	} else if (event == SESSION_UNREACHED) {
		probe_leave(probe, error == ETIMEDOUT ? "connection timed out" : strerror(error));
	} else {
		probe_leave(probe, trouble->text);
	}
}

static void probe_on_timer(evutil_socket_t fd, short what, void *arg)
{
	struct probe *probe = arg;

	probe_leave(probe, probe->session.is_connected ? "timed out waiting for a reply" : "connection timed out");
}

static void probe_connect(struct probe *probe)
{
	struct outbound *o = probe->outbound;
	struct session_opening opening = route_opening(o, probe->route, probe->rules, &probe->hosts, &probe->address);
	char why[200] = "";
	int ret = -ENOMEM;

	opening.config.starttls = !probe->plain;
	opening.timeout = PROBE_SECONDS;
	probe->needs_tls = opening.config.tls_needed;
	probe->session.report = probe_on_session;
	probe->timer = evtimer_new(o->base, probe_on_timer, probe);
	if (probe->timer)
		ret = route_socket(probe->route, probe->rules, &probe->address, why, sizeof(why));
	if (ret >= 0)
		ret = relay_session_open(&probe->session, o, ret, &opening, CONNECT_SECONDS);
	if (ret)
		probe_leave(probe, *why ? why : strerror(-ret));
	else
		probe_arm(probe, PROBE_SECONDS);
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
