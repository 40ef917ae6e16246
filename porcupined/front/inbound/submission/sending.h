/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The last check of a message that a user submits to the queue: the account is still the one that logged in, and its
 * sending limit has capacity for the outside recipients. On the connection's loop. See Documentation/design/queue.md.
 */
#ifndef PORCUPINED_FRONT_INBOUND_SUBMISSION_SENDING_H
#define PORCUPINED_FRONT_INBOUND_SUBMISSION_SENDING_H

#include <stdbool.h>

struct incoming;

/* A stage of the message, once its envelope is sealed. */
bool sending_admit(struct incoming *in);
/* For a message with in->sending that was not stored: its recipients no longer count. Idempotent. */
void sending_refund(struct incoming *in);

#endif
