/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The stored form of a struct store_keyword_set: its bitmap without trailing zero bytes. Pure. */
#ifndef PORCUPINED_STORE_LOG_KEYWORDS_H
#define PORCUPINED_STORE_LOG_KEYWORDS_H

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/log/record.h"

/* The result borrows from set, which may be NULL. */
static inline struct record_text keywords_encode(const struct store_keyword_set *set)
{
	struct record_text text = { set ? (const char *)set->bits : NULL, set ? sizeof(set->bits) : 0 };

	while (text.len && !text.at[text.len - 1])
		text.len--;
	return text;
}

static inline void keywords_decode(const struct record_text *text, struct store_keyword_set *set)
{
	memset(set, 0, sizeof(*set));
	if (text->len)
		memcpy(set->bits, text->at, text->len);
}

/* See struct store_message. */
static inline uint32_t keywords_digest(const struct record_text *text)
{
	const uint32_t crc = text->len ? crc32c(0, text->at, text->len) : 0;

	return crc ? crc : text->len != 0;
}

#endif
