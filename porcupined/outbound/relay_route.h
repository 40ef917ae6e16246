/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parameters of a connection: those of its route, or else the settings. Outbound thread. */
#ifndef PORCUPINED_OUTBOUND_RELAY_ROUTE_H
#define PORCUPINED_OUTBOUND_RELAY_ROUTE_H

#include "porcupined/outbound/relay.h"

/* Returns the route's next hop or the smarthost; NULL if the domain's MX records apply. */
const char *relay_next_hop(const struct relay *r);
enum queue_tls relay_tls(const struct relay *r);
/* What another node must demand at least, if it sends in place of this relay. */
struct tls_need relay_tls_need(const struct relay *r);
/* Whether this connection proves as much as the owner of each delegated item demands. */
bool relay_meets_needs(const struct relay *r);
/* Returns the user to log in as, or NULL. */
const char *relay_user(const struct relay *r);
const char *relay_password(const struct relay *r);
bool relay_has_implicit_tls(const struct relay *r);
/*
 * Gives r->bev a socket with the first source address of the route that this node has, if the route has any. Returns
 * false with the cause in why.
 */
bool relay_bind(struct relay *r, char *why, size_t size);

#endif
