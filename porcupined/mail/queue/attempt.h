/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Delivery attempts of queued mail, as the outbound thread reports them to the administrative verbs. */
#ifndef PORCUPINED_MAIL_QUEUE_ATTEMPT_H
#define PORCUPINED_MAIL_QUEUE_ATTEMPT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct keel_buffer;

/* What a node knows of an entry of its queue, besides what the store has. */
struct admin_attempt {
	uint64_t entry; /* in */
	bool known;     /* and the rest is filled in */
	bool busy;      /* it is being sent */
	bool held;      /* by queue.held_domains */
	unsigned attempts;
	uint64_t pause; /* seconds until the next one */
	char said[540]; /* what came of the last one, "" = there was none */
	char node[256]; /* that sends it, in a cluster */
};

struct admin_queue {
	/* Fills rows in; retry: and has them tried at once. Waits for the thread that sends. */
	void (*ask)(void *arg, struct admin_attempt *rows, size_t n, bool retry);
	void *arg;
	/* Appends the TXT records of a name, from queue.dns. Waits; the result is that of resolver_texts(). */
	int (*texts)(void *arg, const char *name, struct keel_buffer *records);
};

#endif
