/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The DHCPv6 option 95 (RFC 7598), which provisions a MAP-T customer edge. Pure. */
#ifndef NAT64CTL_MAP_DHCP_H
#define NAT64CTL_MAP_DHCP_H

#include "tools/nat64ctl/map/rule.h"

#define MAP_DHCP_RULES_MAX 512
#define MAP_DELEGATED_MAX 16 /* prefixes of one lease */

struct map_domain {
	struct prefix6 relay; /* the default mapping rule */
	struct osnc_nat64_map_rule rule[MAP_DHCP_RULES_MAX];
	size_t count;
};

/*
 * text is the option's content in hexadecimal, with or without colons between the bytes. A forwarding rule gets
 * OSNC_NAT64_MAP_F_MESH. Returns 0, or -EINVAL with error.
 */
int map_dhcp_parse(const char *text, struct map_domain *domain, struct keel_buffer *error);

/*
 * Turns domain into the rules of the edge with these delegated prefixes: first its basic mapping rule, which is the
 * longest match, then the other forwarding rules. Returns false, and changes nothing, if no rule matches.
 */
bool map_domain_select(struct map_domain *domain, const struct prefix6 *delegated, size_t count);

#endif
