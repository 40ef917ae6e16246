/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Repairs the line ends of an incoming message. A bare LF becomes CRLF. CRs before a CRLF are dropped; other bare CRs
 * become spaces, so that they cannot start a header field. Only CRLF.CRLF in the input ends the message.
 */
#ifndef PORCUPINED_PROTOCOL_SMTP_REPAIR_H
#define PORCUPINED_PROTOCOL_SMTP_REPAIR_H

#include "porcupined/protocol/smtp/text.h"

struct smtp_lines {
	uint8_t state; /* enum smtp_text */
	uint8_t held;  /* CRs that were read, and wait for the next octet */
};

/* Output: a part of the input, or static text. It may be empty. */
struct smtp_piece {
	const uint8_t *data;
	size_t len;
	bool last; /* the final dot was read */
};

/* Makes one step at *at, which is below end. dots: the message is dot-stuffed. */
struct smtp_piece smtp_repair_next(struct smtp_lines *lines, const uint8_t **at, const uint8_t *end, bool dots);
/* Ends a message that is not dot-stuffed. */
struct smtp_piece smtp_repair_finish(struct smtp_lines *lines);

#endif
