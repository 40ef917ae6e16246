/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Whether a block list has a message's client. The core queries the lists; a front knows only their public names. */
#ifndef PORCUPINED_FRONT_INBOUND_VERIFICATION_LISTING_H
#define PORCUPINED_FRONT_INBOUND_VERIFICATION_LISTING_H

#include "porcupined/front/inbound/verification/verification_state.h"

bool listing_is_wanted(const struct incoming *in);
/* On a worker, once the client is known. Enters its query in the table of answers, or may set in->block_list. */
void listing_find(struct verification *verification);
/* On the loop. Traces a listing, and marks the targets. */
void listing_apply(struct incoming *in);
/* Returns false unless the client is known and outside the site's networks. NAT64 gives its IPv4 address. */
bool listing_client_format(const struct verification *verification, char out[INET6_ADDRSTRLEN]);

#endif
