/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * UTF-8 to a form in which texts that people take for the same are the same octets, in pieces of any size and in linear time. The rule:
 *  1. Each character is decomposed by canonical and compatibility mappings (NFKD), so that a letter with an accent, a ligature or a wide
 *     letter is what it is made of.
 *  2. Each letter becomes the lower case of its upper case, and sharp s becomes "ss": Unicode's full case folding, but that a dotless i is
 *     an i, as in RFC 5051.
 *  3. Default ignorable characters (soft hyphen, joiners, variation selectors) are left out.
 *  4. Accents behind a letter stand in canonical order; in a run of more than MESSAGE_FOLD_MARKS each so many are ordered for themselves.
 *  5. A run of white space, line ends among it, is one space.
 * Loose folding, for searches, also drops accents and the white space after an ideograph, and has one apostrophe. Its
 * result depends only on the result of the rules above, so an index of loose texts serves both kinds of search.
 */
#ifndef PORCUPINED_MESSAGE_FOLD_H
#define PORCUPINED_MESSAGE_FOLD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "porcupined/message/utf8.h"

#define MESSAGE_FOLD_MARKS 32
/* Octets that one more octet of text can give: all the marks, twice the longest decomposition (18 characters), each of 4 octets. */
#define MESSAGE_FOLD_ROOM (4 * (MESSAGE_FOLD_MARKS + 2 * 32))

/* Zeroed = at the start of a text. */
struct message_fold {
	struct message_utf8 utf8;
	bool is_loose;                       /* set by the caller; lasts beyond the end of a text */
	bool space;                          /* white space that follows is dropped */
	uint8_t held;                        /* marks that wait for the end of their run */
	uint8_t classes[MESSAGE_FOLD_MARKS]; /* theirs, ascending */
	uint32_t marks[MESSAGE_FOLD_MARKS];
};

/* Takes octets from *at, which moves up to end, while out has MESSAGE_FOLD_ROOM left of its room; returns the octets written. */
size_t message_fold_feed(struct message_fold *f, const uint8_t **at, const uint8_t *end, uint8_t *out, size_t room);
/* The text is over: writes at most MESSAGE_FOLD_ROOM octets and returns how many; f is at a start again. */
size_t message_fold_end(struct message_fold *f, uint8_t *out);

#endif
