/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The peer of a mail port, as the limits see it. The core and the fronts must agree on this. No I/O. */
#ifndef PORCUPINED_NET_PEER_H
#define PORCUPINED_NET_PEER_H

#include "porcupined/net/capacity.h"
#include "porcupined/net/ticket.h"
#include "porcupined/node/origin.h"

/* A balancer's own loopback is not this host's: 'via_local' tells whether the socket's peer is on this host. */
struct origin peer_identify(const struct rules *rules, const struct sockaddr *address, bool via_local);
/* The same for the peer of an accepted socket. The webmail is one client, and has none of a local one's rights. */
struct origin peer_identify_ticket(const struct rules *rules, const struct connection_ticket *ticket);
/* Whether the limits of an address do not apply. */
bool peer_is_exempt(const struct rules *rules, const struct origin *origin);
/* Completes a request that has its owner, client, protocol and 'trusted'. has_login describes the protocol. */
void peer_request_complete(struct capacity_request *request, const struct rules *rules, bool has_login);
/* A waiting connection counts like any without a login, but for the complement of its address, which no client has. */
struct in6_addr peer_waiting_client(struct in6_addr client);

#endif
