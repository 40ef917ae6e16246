/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One MAIL_HANDOVER, built from the leader's own replica. Functions that return int return 0 or -errno. */
#ifndef PORCUPINED_CLUSTER_HANDOVER_BATCH_H
#define PORCUPINED_CLUSTER_HANDOVER_BATCH_H

#include "porcupined/cluster/handover/state.h"

struct batch {
	struct mail_submit submit;
	struct leader *leader;
	void *owner;
	uint16_t bucket; /* of its first item */
	size_t taken;    /* items, with those that an earlier leader has confirmed */
	bool defers;
	uint64_t started;
	struct mail_body body;
	struct store_reader *reader; /* while batch_prefetch() has more to do */
	struct store_id last_body;   /* the one that was added last, from last_start on */
	uint64_t last_start;
	struct store_id held_body; /* of the last reference, first named by the entry held_lsn */
	uint64_t held_lsn;
	struct keel_buffer deliveries, texts;
};

int batch_new(struct leader *leader, struct batch **out);
void batch_free(struct batch **batch);
/* Copies a further slice of the item's body into a batch without items. -EINPROGRESS: there is more. */
int batch_prefetch(struct batch *batch, const struct handover_item *item);
/* Takes up to n items. After a failure, 'taken' is the number of those before the one that failed. */
int batch_fill(struct batch *batch, const struct handover_item *items, size_t n);
/* Takes the first items that have one message, in order to defer them. No body is read. */
int batch_fill_deferring(struct batch *batch, const struct handover_item *items, size_t n);
/* Returns true if the call is pending, and done() follows; the leader then has one more user. */
bool batch_submit(struct batch *batch, void (*done)(struct mail_call *call));
/* The result of the call. The entries of a batch that has arrived are queued for their expunge. */
int batch_conclude(const struct batch *batch);

#endif
