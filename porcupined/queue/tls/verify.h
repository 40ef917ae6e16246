/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides what the TLS of a connection to an MX host must prove: DANE first, then MTA-STS. On the outbound thread. */
#ifndef PORCUPINED_QUEUE_TLS_VERIFY_H
#define PORCUPINED_QUEUE_TLS_VERIFY_H

#include "porcupined/link/session.h"
#include "porcupined/queue/tls/dane.h"
#include "porcupined/queue/tls/sts.h"

struct node_settings;
struct rules_queue;
struct node;
struct verifier;

/* In rising order of strength. */
enum verify_demand {
	VERIFY_NOTHING, /* queue.tls alone applies */
	VERIFY_ENCRYPTED,
	VERIFY_STS,
	VERIFY_DANE,
};

/* The state of one relay. All zero: no demand, and nothing to report. */
struct verification {
	struct verifier *verifier;
	/* refusal: NULL, or why the host must not be used now. The callee may free the structure. */
	void (*done)(struct verification *verification, const char *refusal);
	struct dane dane;
	struct sts_waiter waiter;
	enum verify_demand demand;            /* for the last host */
	enum verify_demand strongest;         /* of the hosts before it */
	bool enabled;                         /* queue.dane or queue.mta_sts is set */
	const struct keel_buffer *exceptions; /* queue.tls_exceptions */
	const char *waiver;                   /* NULL, or the description of a connection that need not be verified */
	const char *host_waiver;              /* the same for the last host */
	bool uses_dane, uses_sts;
	bool pending; /* done is still to come */
	char host[256];
};

/* Contacts nothing. NULL if out of memory. */
struct verifier *verifier_new(const struct node *node, struct event_base *base, struct resolver *resolver,
			      const struct node_settings *settings);
/* After the resolver has been freed and all verifications have exited. */
void verifier_free(struct verifier **verifier);
/* True while a check of one of the domain's hosts would wait for an MTA-STS policy that is slow to come. */
bool verifier_is_waiting(const struct verifier *verifier, const char *domain);

/*
 * rules and domain are borrowed until the exit. domain is NULL for a fixed next hop, to which neither DANE nor MTA-STS
 * applies. is_optional: the messages say "TLS-Required: No".
 */
void verification_init(struct verification *v, struct verifier *verifier, const struct rules_queue *rules,
		       const char *domain, bool is_optional);
/* Before each connection. is_signed: the MX records are. done runs once, perhaps before the call returns. */
void verification_check_host(struct verification *v, const char *host, bool is_signed,
			     void (*done)(struct verification *, const char *));
/* The strongest demand for any host so far; at least that of a cached policy, which applies while DNS fails too. */
enum verify_demand verification_strongest(const struct verification *v);
/* Cancels a pending check. */
void verification_exit(struct verification *v);

/* Adds the demand for the last host to an opening, whose tlsa the caller frees. */
void verification_demand(const struct verification *v, struct session_opening *opening);
/* A static text that names the demand in front of the cause of a failed handshake. */
const char *verification_prefix(const struct verification *v);
/* A static text on how the connection was verified. NULL unless v->enabled. */
const char *verification_describe(const struct verification *v, bool has_tls, enum session_proof proof);

#endif
