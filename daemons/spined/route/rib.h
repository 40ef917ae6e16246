/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The routes that the kernel has, by prefix: which of several is taken, and which prefix has the addresses when one goes. Pure; the memory is the caller's.
 */
#ifndef SPINED_ROUTE_RIB_H
#define SPINED_ROUTE_RIB_H

#include "daemons/spined/route/prefix.h"

enum route_kind {
	ROUTE_HOST,    /* the host's own business: what the mirror does not understand */
	ROUTE_LINK,    /* to neighbours on @device */
	ROUTE_VIA,     /* by the neighbour @hop */
	ROUTE_MARTIAN, /* not a live unicast route; see ROUTER_HOP_MARTIAN */
};

struct route {
	struct route_prefix prefix;
	uint8_t kind; /* enum route_kind */
	uint8_t odd;  /* 1: not for all packets, or by several ways: then the host decides of all that the prefix has */
	uint8_t plural;  /* 1: the kernel has more than one of this prefix, table and metric: the same */
	uint32_t table;  /* the kernel's number */
	uint32_t metric; /* the lowest of a table is taken */
	uint32_t device; /* interface index */
	uint32_t hop;    /* ROUTE_VIA: the neighbour's number */
	uint32_t round;  /* of reading all routes; the last one that had it */
	uint32_t next;
};

/* What becomes of packets to a prefix. */
struct route_choice {
	const struct route *route; /* the best; NULL: there is none */
	bool odd;                  /* one of them is odd or plural */
	bool link;                 /* one of them is a link's */
};

struct route_rib {
	struct route *route; /* limit elements; 0 is none */
	uint32_t *first;     /* buckets elements */
	uint32_t buckets;    /* a power of two */
	uint32_t limit, made, ready;
	uint32_t last; /* the lowest table that had a route so far: the one that the kernel asks last */
	uint32_t count[ROUTER_FAMILIES][129]; /* routes by length */
	uint32_t seed;
};

/* @first: @buckets elements, a power of two; @seed: a number that nobody outside knows. */
void route_rib_begin(struct route_rib *rib, struct route *route, uint32_t limit, uint32_t *first, uint32_t buckets,
		     uint32_t seed);

/* The route of this prefix, table and metric; NULL: there is none. */
struct route *route_rib_find(const struct route_rib *rib, const struct route_prefix *prefix, uint32_t table,
			     uint32_t metric);
/* A copy of @route has its place from now on; NULL: there is no room. */
struct route *route_rib_add(struct route_rib *rib, const struct route *route);
/* @route is no more. */
void route_rib_remove(struct route_rib *rib, struct route *route);

/* Among the routes of a prefix. */
struct route_choice route_rib_best(const struct route_rib *rib, const struct route_prefix *prefix);
/* Among those of the longest prefix that is shorter than @prefix and has its addresses. */
struct route_choice route_rib_cover(const struct route_rib *rib, const struct route_prefix *prefix);
/* Whether a table that the kernel asks before that of @route has a shorter prefix with its addresses. */
bool route_rib_forestalls(const struct route_rib *rib, const struct route *route);

#endif
