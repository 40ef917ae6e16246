/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The signature of a message: a Bloom filter of the short runs of characters, the grams, in its folded texts. A text that
 * contains a needle has all the needle's grams. See Documentation/design/imap.md.
 */
#ifndef PORCUPINED_MESSAGE_GRAMS_H
#define PORCUPINED_MESSAGE_GRAMS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "porcupined/message/utf8.h"
#include "tools/lib/keel/buffer.h"

/* Rises with any change of the grams, or of the texts that the matcher sees. */
#define MESSAGE_GRAMS_VERSION 3
#define MESSAGE_GRAM_MAX 8 /* characters */

/* A signature is one or more columns. Bit r of a column is bit r % 8 of its byte r / 8. */
#define MESSAGE_COLUMN_BITS 2048u
#define MESSAGE_COLUMN_BYTES (MESSAGE_COLUMN_BITS / 8)
#define MESSAGE_COLUMNS_MAX 4096u

/* A probe names a bit in a signature of any size. */
static inline uint32_t message_probe_row(uint32_t probe)
{
	return probe % MESSAGE_COLUMN_BITS;
}

static inline uint32_t message_probe_column(uint32_t probe, uint32_t columns)
{
	return (uint32_t)((uint64_t)(probe - message_probe_row(probe)) * columns >> 32);
}

/* A zeroed one is empty. */
struct message_grams {
	uint32_t zone; /* set by the caller between two texts: the grams of one zone are unrelated to another's */

	/* Private. */
	bool is_distinct;
	struct keel_buffer hashes, seen;
	struct message_utf8 utf8;
	uint32_t window[MESSAGE_GRAM_MAX];
	size_t run; /* characters since the last space */
};

/* For messages; a needle needs no call of this. Empties the set. Returns 0 or -ENOMEM. */
int message_grams_begin(struct message_grams *grams);
void message_grams_free(struct message_grams *grams);
/* The next bytes of a text, as fold.h gives them. */
void message_grams_feed(struct message_grams *grams, const uint8_t *folded, size_t n);
/* No gram spans two texts. */
void message_grams_end(struct message_grams *grams);
/* Appends the signature. For too many grams it has only set bits. Returns 0 or -errno. */
int message_grams_sign(const struct message_grams *grams, struct keel_buffer *out);
/* Writes at most max of the probes that every text with these grams passes, and returns their number. */
size_t message_grams_probe(const struct message_grams *grams, uint32_t *probes, size_t max);

#endif
