/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rows of a listing in a buffer, so that a listing can travel, or be repeated, before its visitor sees any. Pure. */
#ifndef PORCUPINED_MAIL_WIRE_ROWS_H
#define PORCUPINED_MAIL_WIRE_ROWS_H

#include "porcupined/mail/mail.h"

bool rows_are_directory(enum mail_list_kind kind);
/* Whether the kind of listing calls a visitor. */
bool rows_are_visited(enum mail_list_kind kind);
/* Replaces the request's visitors by ones that append to rows. */
void rows_collect(struct mail_list *request, struct keel_buffer *rows);
/* Passes rows to the request's visitor. Returns 0, the visitor's result, or -EPROTO. */
int rows_visit(const struct mail_list *request, const struct keel_buffer *rows);

/* The rows of the directory that one shard has listed. Only those of the buckets first to last count. */
struct rows_shard {
	struct keel_buffer rows;
	uint16_t first, last;
	uint32_t limit; /* at which the shard has stopped, if it has that many rows; 0 is unlimited */
};

/* The part of a query that a merge has left open. */
struct rows_rest {
	uint32_t limit; /* 0: none */
	char after[STORE_ADDRESS_MAX];
};

/*
 * As rows_visit(), for the rows of all shards in order. Applies the request's query, which a shard need not have done.
 * Stops where a shard that has reached its limit may have further rows. Can also return -ENOMEM.
 */
int rows_merge(const struct mail_list *request, const struct rows_shard *shards, size_t n, struct rows_rest *rest);

#endif
