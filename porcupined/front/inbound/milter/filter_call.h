/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One message's connection to one milter, on a loop. */
#ifndef PORCUPINED_FRONT_INBOUND_MILTER_FILTER_CALL_H
#define PORCUPINED_FRONT_INBOUND_MILTER_FILTER_CALL_H

#include "porcupined/front/net/clients.h"
#include "porcupined/mail/mail.h"
#include "porcupined/node/dns/resolver.h"
#include "porcupined/protocol/milter/milter.h"

#define FILTER_ADDRESSES_MAX 8 /* of a filter's host name */

struct filter_call {
	/* Set by the caller, who zeroes the rest and initializes session. */
	struct loop *loop;
	const struct rules_milter *rules;
	const struct milter_socket *socket;
	const struct mail_body *body;
	uint64_t offset; /* in body: the part behind the header */
	void (*done)(struct filter_call *call);
	struct milter_session session;

	/* Results, besides those in session. */
	int error;                    /* of this node's storage; the verdict is void */
	struct mail_body replacement; /* if session.replaced; the caller may take it over */

	/* Private. */
	struct event event;
	int fd;
	struct filter_question *question;
	struct resolver_address addresses[FILTER_ADDRESSES_MAX];
	size_t n_addresses, tried;
	uint64_t deadline; /* monotonic ms: of connecting, then of the dialogue */
	struct keel_buffer in, out;
};

/* done() follows from the loop, never from within this call. */
void filter_call_start(struct filter_call *call);
/* Ends a call that was started, also before done(), and frees its results. */
void filter_call_stop(struct filter_call *call);

#endif
