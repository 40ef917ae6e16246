/* SPDX-License-Identifier: GPL-2.0-only */
/* Classification of Ethernet frames by IP version, protocol, address and port. Pure. */
#ifndef OSNC_SPINE_CORE_MATCH_H
#define OSNC_SPINE_CORE_MATCH_H

#include <linux/types.h>

#include "kmod/include/uapi/linux/osnc_spine.h"

/* A frame matches if it is in any of the classes. */
struct spine_matches {
	__u32 count;
	struct osnc_spine_match match[OSNC_SPINE_MATCHES_MAX];
};

enum spine_side {
	SPINE_SOURCE,
	SPINE_DESTINATION,
};

/* One side of a packet. A field is 0 if the packet lacks it or is cut short before it. */
struct spine_flow {
	const __u8 *address; /* points into the frame */
	__u16 port;
	__u8 version;
	__u8 protocol;
	__u8 is_cut; /* tags or extension headers push the protocol or the ports out of the frame */
	__u8 has_ah;
};

/* Reads a frame of @size bytes, past all VLAN tags, IPv6 extension headers and authentication headers. */
void spine_flow_parse(struct spine_flow *flow, const __u8 *frame, __u32 size, enum spine_side side);

int spine_matches_accept(const struct spine_matches *matches, const struct spine_flow *flow);

/* The same for a filter, which must also see a cut packet that could be in one of the classes. */
int spine_matches_may_accept(const struct spine_matches *matches, const struct spine_flow *flow);

int spine_match_is_valid(const struct osnc_spine_match *match);

#endif
