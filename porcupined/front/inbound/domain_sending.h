/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The sending limits of domains: for the outside recipients of their accounts, and apart from those for the copies that
 * their aliases forward. On the connection's loop. See Documentation/design/queue.md.
 */
#ifndef PORCUPINED_FRONT_INBOUND_DOMAIN_SENDING_H
#define PORCUPINED_FRONT_INBOUND_DOMAIN_SENDING_H

#include <stdbool.h>

struct incoming;

/* A stage of the message, once its envelope is sealed. It never waits. */
bool domain_sending_admit(struct incoming *in);
/* For a message that was not stored: its recipients no longer count. Idempotent. */
void domain_sending_refund(struct incoming *in);

#endif
