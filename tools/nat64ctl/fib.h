/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Routes of both families, over a socket from keel_rtnetlink_open(). Functions return 0, or -errno with error. */
#ifndef NAT64CTL_FIB_H
#define NAT64CTL_FIB_H

#include <linux/rtnetlink.h>
#include <netinet/in.h>
#include <stdbool.h>

#include "tools/lib/keel/rtnetlink.h"

#define FIB_PROTOCOL 64 /* marks the routes that nat64ctl adds; unassigned in linux/rtnetlink.h */
#define FIB_DEFAULT_METRIC6 1024
#define FIB_LOOPBACK 1 /* the index of that device in every namespace */

/* An IPv4 address fills the first four bytes of its field. An absent address is all zeros. */
struct fib_route {
	uint8_t family, length, protocol, type;
	uint32_t table, metric, device;
	struct in6_addr destination, gateway;
	struct in6_addr source; /* preferred source address */
	struct in6_addr from;   /* IPv6, when adding: the only source address that matches */
	bool has_options;       /* when reading: an MTU or another attribute that this structure lacks */
};

/* Whether one table cannot hold both routes. */
static inline bool fib_route_collides(const struct fib_route *a, const struct fib_route *b)
{
	return a->family == b->family && a->length == b->length && a->metric == b->metric &&
	       IN6_ARE_ADDR_EQUAL(&a->destination, &b->destination);
}

typedef int fib_visit_fn(const struct fib_route *route, void *arg);

/* Calls visit for each next hop of each route in all tables. family may be AF_UNSPEC. */
int fib_dump(struct nl_sock *socket, int family, fib_visit_fn *visit, void *arg, struct keel_buffer *error);
/* The route that a local packet to destination takes if it must leave through device. */
int fib_lookup6(struct nl_sock *socket, const struct in6_addr *destination, unsigned device, struct fib_route *route);
/* Adds a unicast route to the main table, with FIB_PROTOCOL. flags is NLM_F_EXCL, NLM_F_REPLACE or NLM_F_APPEND. */
int fib_add(struct nl_sock *socket, const struct fib_route *route, int flags, struct keel_buffer *error);
int fib_remove(struct nl_sock *socket, const struct fib_route *route, struct keel_buffer *error);

#endif
