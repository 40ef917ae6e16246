/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The fields that a relay sends in front of a queued message, with their DKIM signatures. For the outbound thread. */
#ifndef PORCUPINED_QUEUE_RELAY_SIGNING_H
#define PORCUPINED_QUEUE_RELAY_SIGNING_H

#include "porcupined/queue/dispatch.h"

/* A zeroed one is empty. */
struct signing_job {
	struct keel_buffer front; /* the result; the caller frees it */
	bool seven_bit;           /* set by the caller: it is sent converted, see front/outbound/wire.h */
	int64_t growth;           /* bytes that folding and conversion add; known only for a signed message */
	int error;
	const char *why;  /* with error, if its cause is this node */
	bool has_crashed; /* with error: the front has died during the digest */

	struct keel_worker_job job;
	struct signing *signing;
	const struct store_account *queue;
	struct store_message message;
	bool is_suspect;
	char domain[256];
	void (*done)(void *arg);
	void *arg;
};

/* Returns true if done() follows; the job must last until then, but the item need not. */
bool signing_start(struct outbound *o, struct signing_job *job, const struct item *item, void (*done)(void *arg),
		   void *arg);
/* After the outbound thread has ended: waits for the jobs, whose done() is then in its box. */
void signing_free(struct signing **signing);

#endif
