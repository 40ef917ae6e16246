/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Values that IMAP has derived from messages, in a fixed amount of memory. A key names immutable data, so a value is
 * never invalidated: it is overwritten when its place is needed. The cache must not outlive the open store, whose
 * replacement could assign the same keys. All functions are thread-safe.
 */
#ifndef PORCUPINED_FRONT_ACCESS_IMAP_PARSE_CACHE_H
#define PORCUPINED_FRONT_ACCESS_IMAP_PARSE_CACHE_H

#include "porcupined/mail/mail.h"
#include "tools/lib/keel/buffer.h"

#define PARSE_CACHE_VALUE_MAX UINT16_MAX /* bytes; a longer value is not cached */

struct parse_cache;

struct parse_cache_key {
	struct store_id mailbox;
	uint64_t lsn;
	uint32_t uid; /* neighbouring messages get neighbouring places */
	uint16_t item;
};

/* size: bytes, including the index; pages are touched on first use. Returns 0 or -ENOMEM. */
int parse_cache_new(uint64_t size, struct parse_cache **out);
void parse_cache_free(struct parse_cache **cache);
/* Appends the value and returns true if it is cached; the caller checks out->failed. */
bool parse_cache_get(struct parse_cache *cache, const struct parse_cache_key *key, struct keel_buffer *out);
void parse_cache_put(struct parse_cache *cache, const struct parse_cache_key *key, const void *value, size_t len);

#endif
