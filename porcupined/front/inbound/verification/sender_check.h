/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks by SPF who has sent mail that the site has turned away. The session does not wait for it. */
#ifndef PORCUPINED_FRONT_INBOUND_VERIFICATION_SENDER_CHECK_H
#define PORCUPINED_FRONT_INBOUND_VERIFICATION_SENDER_CHECK_H

#include "porcupined/front/net/connection.h"
#include "porcupined/node/turned_away.h"

/*
 * On the connection's loop. Reports a copy of the mail to the core again, with its proof, unless the sender may be
 * forged. If the client is a gateway, 'header' is the message's, and names the real client.
 */
void sender_check_start(const struct connection *c, const char *helo, const struct keel_buffer *header,
			const struct turned_away *mail);

#endif
