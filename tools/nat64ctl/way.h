/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Where this host would send an IPv4 packet. */
#ifndef NAT64CTL_WAY_H
#define NAT64CTL_WAY_H

#include <netinet/in.h>
#include <stdint.h>

#include "tools/lib/keel/rtnetlink.h"

#define WAY4_ANY_GLOBAL_ADDRESS 0x08080808 /* for route lookups only */

struct way4 {
	uint8_t type;    /* RTN_...; RTN_UNSPEC: there is none */
	unsigned device; /* index; 0 if none */
};

/* The way to address of a packet from source that came in by a device; 0 and 0: of this host's own. Addresses in host order. */
struct way4 way4(struct nl_sock *route, uint32_t source, unsigned device, uint32_t address);
/* The index of the device by which this host would send to an IPv6 address, or 0. */
unsigned route6_device(struct nl_sock *route, const struct in6_addr *address);

#endif
