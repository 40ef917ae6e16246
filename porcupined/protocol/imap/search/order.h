/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A stable radix sort of byte strings that can be interrupted. Its time is linear in the bytes of the keys. */
#ifndef PORCUPINED_PROTOCOL_IMAP_SEARCH_ORDER_H
#define PORCUPINED_PROTOCOL_IMAP_SEARCH_ORDER_H

#include "tools/lib/keel/buffer.h"

struct imap_rank {
	uint64_t chunk; /* 8 bytes of the key */
	uint32_t index; /* of the key, in the order of imap_order_add() */
	uint32_t start; /* of the key in keys */
};

/* A zeroed order is empty. */
struct imap_order {
	struct keel_buffer keys;  /* the caller appends each key; none may be a proper prefix of another */
	struct keel_buffer ends;  /* uint32_t: of each key */
	struct keel_buffer ranks; /* struct imap_rank */
	struct keel_buffer spare, runs;
	bool started;
};

/* Ends the key that was appended to keys. Returns 0 or -errno. */
int imap_order_add(struct imap_order *o);
/* Does a bounded share of the sort. Returns 1 if more remains, 0 when the order is final, or -errno. */
int imap_order_step(struct imap_order *o);
void imap_order_free(struct imap_order *o);

static inline size_t imap_order_count(const struct imap_order *o)
{
	return o->ranks.len / sizeof(struct imap_rank);
}

/* Returns the index of the key at a position of the final order. */
static inline uint32_t imap_order_at(const struct imap_order *o, size_t position)
{
	return ((const struct imap_rank *)(const void *)o->ranks.data)[position].index;
}

#endif
