/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Converts a message to 7 bits (RFC 6152 3), in pieces of any size and constant memory: parts that may hold 8-bit data
 * become quoted-printable. Header fields, preambles and the parts that RFC 2046 forbids to encode pass unchanged.
 */
#ifndef PORCUPINED_MESSAGE_DOWNGRADE_H
#define PORCUPINED_MESSAGE_DOWNGRADE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

#define MESSAGE_DOWNGRADE_DEPTH 32 /* multiparts that lie deeper pass unchanged */

enum message_downgrade_state {
	MESSAGE_DOWNGRADE_HEADER,
	MESSAGE_DOWNGRADE_COPY,
	MESSAGE_DOWNGRADE_ENCODE,
	MESSAGE_DOWNGRADE_REPAIR, /* quoted-printable already, but perhaps with 8-bit bytes */
};

/* A field as it stands in the header, cut at the size of text. */
struct message_downgrade_field {
	size_t len;
	uint8_t text[4096];
};

/* Private. A zeroed one is at the start of a message. */
struct message_downgrade {
	enum message_downgrade_state state;
	struct message_downgrade_field type, encoding, *field; /* field: the one that a folded line continues */
	bool is_part;                                          /* the header is a body part's, not a message's */
	bool has_version;
	bool continued; /* line does not hold the start of a line */
	unsigned column;
	unsigned depth;
	struct message_downgrade_level {
		bool is_digest, is_signed;
		size_t len;
		uint8_t boundary[200];
	} levels[MESSAGE_DOWNGRADE_DEPTH];
	size_t len;
	uint8_t line[1024];
};

/* Appends the converted message to out, which records a failure; n == 0 ends the message. */
void message_downgrade_feed(struct message_downgrade *downgrade, const void *data, size_t n, struct keel_buffer *out);

#endif
