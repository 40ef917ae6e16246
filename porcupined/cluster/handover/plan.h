/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The entries with which one shard, the holder, accepts a message for recipients in any shards. No I/O and no clock. */
#ifndef PORCUPINED_CLUSTER_HANDOVER_PLAN_H
#define PORCUPINED_CLUSTER_HANDOVER_PLAN_H

#include "porcupined/mail/value/hidden.h"
#include "tools/lib/keel/buffer.h"

#define HANDOVER_NO_BUCKET UINT16_MAX
#define HANDOVER_LABEL_LENGTH 40
/* With more recipients all get copies: a reference takes two entries, and a transaction has 65535 records. */
#define HANDOVER_REFERENCES_MAX 16000u

/* The start of the delivered-to text of an entry in an outbox or of a hold; the recipient's own text follows. */
struct handover_label {
	struct store_id account;
	uint16_t bucket;
	/* In an outbox: the bucket of the hold that precedes the entry, or HANDOVER_NO_BUCKET. In a hold: the outbox. */
	uint16_t peer;
};

int handover_label_append(struct keel_buffer *out, const struct handover_label *label);
bool handover_label_parse(struct handover_label *label, const char *text, size_t len);

struct handover_holder {
	uint16_t first, last; /* the shard's buckets, inclusive */
	uint16_t bucket;      /* among them, for the holds */
	/* The queue's account, for deliveries that lack it; NULL if it is not known. */
	const struct store_account *queue;
	uint64_t size; /* of the body */
	/* Whether the accounts of a bucket outside the shard get a reference instead of a copy. NULL: none do. */
	bool (*refers)(const struct handover_holder *holder, uint16_t bucket);
	void *arg;
};

/* A zeroed one is empty. */
struct handover_plan {
	const struct store_delivery *deliveries; /* all in the holder shard; may be the caller's own */
	size_t n;
	size_t local;     /* so many come first, and reach their accounts at once */
	size_t handovers; /* so many follow, holds included; the rest have their own messages */
	struct keel_buffer rows, texts;
};

/* Replaces the plan, which borrows from the deliveries. Returns 0, -ENOMEM, or -EREMOTE for lack of holder->queue. */
int handover_plan_build(struct handover_plan *plan, const struct handover_holder *holder,
			const struct store_delivery *deliveries, size_t n);
void handover_plan_free(struct handover_plan *plan);

#endif
