/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Looks for a text in a stream of UTF-8, without regard to case and to how characters are written: both are folded (fold.h has the rule)
 * and the needle's octets must stand in the text's. So a letter is also found with an accent behind it, as by the substring operation of
 * RFC 5051. The time is linear in the text, whatever it is.
 */
#ifndef PORCUPINED_MESSAGE_FINDER_H
#define PORCUPINED_MESSAGE_FINDER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "porcupined/message/fold.h"
#include "tools/lib/keel/buffer.h"

struct message_grams;

struct message_finder {
	struct keel_buffer needle; /* folded */
	struct keel_buffer
		borders; /* uint16_t for each octet of it: the longest start of the needle that ends there, but itself */
	size_t matched;  /* octets of the needle that the text ends in */
	bool found;
	struct message_fold fold;
	struct message_grams *grams;
};

/* needle: n octets of UTF-8; nothing to look for is found at once. 0, -ENOMEM, -EMSGSIZE: above 65535 octets when folded, which 1000 octets
 * never are (then f needs no free). */
int message_finder_init(struct message_finder *f, const void *needle, size_t n, bool is_loose);
/* Before the first text: from now on f finds nothing, and gives its loosely folded texts to grams. NULL has no effect. */
void message_finder_collect(struct message_finder *f, struct message_grams *grams);
void message_finder_free(struct message_finder *f);
void message_finder_feed(struct message_finder *f, const void *text, size_t n);
/* The text is over; another may be fed, and no match begins in one and ends in the next. found stays. */
void message_finder_end(struct message_finder *f);
/* Whether it stood in a text so far. A match whose last letter may get more accents can come at the end only. */
bool message_finder_found(const struct message_finder *f);

#endif
