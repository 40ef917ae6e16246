/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parameters of a connection: those of its route, or else the settings. Outbound thread. */
#ifndef PORCUPINED_QUEUE_RELAY_RELAY_ROUTE_H
#define PORCUPINED_QUEUE_RELAY_RELAY_ROUTE_H

#include "porcupined/queue/relay/relay.h"

/* Returns the route's next hop or the smarthost; NULL if the domain's MX records apply. */
const char *relay_next_hop(const struct relay *r);
enum queue_tls relay_tls(const struct relay *r);
/* What another node must demand at least, if it sends in place of this relay. */
struct tls_need relay_tls_need(const struct relay *r);
/* Whether this connection proves as much as the owner of each delegated item demands. */
bool relay_meets_needs(const struct relay *r);

/* The rest also serves probes. route may be NULL. */
enum queue_tls route_tls_policy(const struct route *route, const struct rules *rules);
/* Whether name is another node of the cluster. */
bool route_is_peer(void *mail, const char *name);
/* The result points into its arguments, and leaves starttls to the caller. */
struct session_opening route_opening(const struct outbound *o, const struct route *route, const struct rules *rules,
				     const struct hosts *hosts, const struct resolver_address *server);
/*
 * Returns a socket with the first source address of the route that this node has, if the route has any; or -errno. why
 * then has the cause if that is the route's, and is empty otherwise.
 */
int route_socket(const struct route *route, const struct rules *rules, const struct resolver_address *server, char *why,
		 size_t size);

#endif
