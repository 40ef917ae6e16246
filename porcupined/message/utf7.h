/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Modified UTF-7 (RFC 3501 5.1.3): names of mailboxes where only ASCII is, by IMAP and in Maildir++. Graphic ASCII stands for itself but '&',
 * which is "&-"; all else is UTF-16 in base64 between '&' and '-', with ',' for '/' and no padding.
 */
#ifndef PORCUPINED_MESSAGE_UTF7_H
#define PORCUPINED_MESSAGE_UTF7_H

#include <stdbool.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

/* Zeroed but for out = at the start of a text. */
struct message_utf7_writer {
	struct keel_buffer *out;
	bool shifted; /* behind '&' */
	uint8_t n;    /* bits that are not written yet */
	uint32_t bits;
};

/* shift: also what could stand for itself. */
void message_utf7_put(struct message_utf7_writer *w, uint32_t code, bool shift);
/* The text is over. */
void message_utf7_end(struct message_utf7_writer *w);

/* What stands behind an '&'. Zeroed but for at and end. */
struct message_utf7_reader {
	const uint8_t *at, *end;
	uint32_t bits;
	uint8_t n;
	bool begun;
};

/* 1: *code is the next character; 0: there was none, at is behind the '-'; -EINVAL: this is no modified UTF-7. */
int message_utf7_next(struct message_utf7_reader *r, uint32_t *code);

/*
 * Decodes a whole name into out, and stops once that has max bytes or more; it needs room for max + 4. Returns the
 * length, or 0 if the name is malformed.
 */
size_t message_utf7_decode(const char *name, size_t name_len, uint8_t *out, size_t max);

#endif
