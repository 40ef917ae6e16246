/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A stored message as a server receives it. The digest and the session both read through this, so they see the same bytes. */
#ifndef PORCUPINED_FRONT_OUTBOUND_WIRE_H
#define PORCUPINED_FRONT_OUTBOUND_WIRE_H

#include "porcupined/filter/dkim/dkim.h"
#include "porcupined/front/outbound/from_rewrite.h"
#include "porcupined/message/downgrade.h"

/* A zeroed one is at the start of a message. */
struct wire {
	struct keel_buffer out;              /* the result of the last wire_feed() */
	struct message_downgrade *downgrade; /* NULL unless the message is converted */
	struct dkim_wrap wrap;
	struct from_rewrite from; /* the caller may initialize it before the first part */
};

/* seven_bit: convert for a server without 8BITMIME. Long lines are always folded. Returns 0 or -ENOMEM. */
int wire_init(struct wire *wire, bool seven_bit);
void wire_exit(struct wire *wire);
/* Replaces wire->out with the next part, which may be empty; n == 0 ends the message. Returns 0 or -ENOMEM. */
int wire_feed(struct wire *wire, const void *data, size_t n);

#endif
