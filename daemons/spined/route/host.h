/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What the host lets its router do: whether it forwards at all, whether it asks other tables than the usual ones, how it looks at sources, and the devices. These
 * change rarely; whoever sees a message on one of them reads all again. Pure.
 */
#ifndef SPINED_ROUTE_HOST_H
#define SPINED_ROUTE_HOST_H

#include <linux/netlink.h>

#include "daemons/spined/route/mirror.h"

/* A device that the extension may send to. */
struct route_port {
	uint32_t device; /* that frames leave by */
	uint8_t handle;
};

/* Traffic that must go through the host stack for a reason that rtnetlink does not report. */
struct route_yield {
	uint32_t families; /* bit ROUTER_IPV4 or ROUTER_IPV6: all packets of this family */
	uint32_t ports;    /* bit i: all packets that would leave by port[i] */
	uint32_t watched;  /* mask of enum osnc_spine_stack: the features that spine.ko looks for at each packet */
};

#define ROUTE_YIELD_PORTS 32

struct route_host {
	uint32_t device; /* that the extension sees the packets of */
	struct route_port port[ROUTE_LINKS];
	uint32_t ports;
	struct route_yield yield;
	/* as last read */
	uint8_t hardware[6];
	bool forwards[ROUTER_FAMILIES];
	uint32_t reverse;                /* IPv4: the greatest rp_filter that counts */
	uint32_t rules[ROUTER_FAMILIES]; /* usual ones */
	bool odd_rules[ROUTER_FAMILIES];
};

/* Before all is read; the devices stay. */
void route_host_begin(struct route_host *host);
/* Takes messages on links, rules and settings, and tells the mirror of the links. false: the message is broken. */
bool route_host_message(struct route_host *host, struct route_mirror *mirror, const struct nlmsghdr *message);
/* What the extension is to know, from all that was read. */
struct router_self route_host_self(const struct route_host *host, const struct route_mirror *mirror);
/* Why route_host_self() turns this family off, apart from host->yield; NULL if it does not. */
const char *route_host_obstacle(const struct route_host *host, const struct route_mirror *mirror, uint32_t family);

#endif
