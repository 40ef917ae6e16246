/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One SMTP session that offers a recipient to a route's next hop, and sends no message. Outbound thread only. */
#ifndef PORCUPINED_QUEUE_RELAY_PROBE_H
#define PORCUPINED_QUEUE_RELAY_PROBE_H

#include "porcupined/queue/dispatch.h"
#include "porcupined/queue/relay/hosts.h"
#include "porcupined/queue/relay/session.h"

struct probe {
	/* The caller sets these, zeroes the rest, and keeps them valid until done(). */
	struct outbound *outbound;
	const struct rules *rules;
	const struct route *route; /* with a next hop */
	const char *sender, *recipient;
	/* Runs once, perhaps before probe_start() returns. The callee may free the probe. */
	void (*done)(struct probe *probe);

	struct smtp_outcome outcome; /* SMTP_FATE_TAKEN: the server accepts the recipient */
	bool asked;                  /* a server has been offered the addresses */
	bool answered;               /* the outcome is its reply */

	struct hosts hosts;
	struct resolver_address address;
	struct relay_session session;
	struct event *timer;
	uint64_t deadline; /* monotonic seconds */
	bool needs_tls;
	bool plain; /* opportunistic TLS has failed with this address */
};

void probe_start(struct probe *probe);
/* Ends a probe that is connected. One that waits for the resolver ends when that is cancelled. */
void probe_cancel(struct probe *probe);

#endif
