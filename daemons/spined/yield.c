// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/yield.h"

#include "daemons/spined/link.h"
#include "kmod/include/uapi/linux/osnc_spine.h"
#include "tools/lib/keel/cleanup.h"

#define IPV4 (1u << ROUTER_IPV4)
#define IPV6 (1u << ROUTER_IPV6)
#define EGRESS 0 /* the feature affects the packets that leave by the device */

static const struct cause {
	uint32_t stack;
	uint32_t families; /* of the packets that the device receives, or EGRESS */
	enum router_bypass bypass;
	const char *text;
} causes[] = {
	{ OSNC_SPINE_STACK_NETFILTER_IPV4, IPV4, ROUTER_BYPASS_NETFILTER, "netfilter hooks are registered" },
	{ OSNC_SPINE_STACK_NETFILTER_IPV6, IPV6, ROUTER_BYPASS_NETFILTER, "netfilter hooks are registered" },
	{ OSNC_SPINE_STACK_NETFILTER_INGRESS, IPV4 | IPV6, ROUTER_BYPASS_NETFILTER, "it has a netfilter ingress hook" },
	{ OSNC_SPINE_STACK_NETFILTER_EGRESS, EGRESS, ROUTER_BYPASS_NETFILTER, "it has a netfilter egress hook" },
	{ OSNC_SPINE_STACK_XFRM, IPV4 | IPV6, ROUTER_BYPASS_IPSEC, "IPsec policies exist" },
	{ OSNC_SPINE_STACK_TC_INGRESS, IPV4 | IPV6, ROUTER_BYPASS_TC, "it has a tc ingress hook" },
	{ OSNC_SPINE_STACK_TC_EGRESS, EGRESS, ROUTER_BYPASS_TC, "it has a configured qdisc or a tc egress hook" },
	{ OSNC_SPINE_STACK_VLAN, IPV4 | IPV6, ROUTER_BYPASS_VLAN,
	  "it has VLAN devices, and XDP cannot see stripped tags" },
	{ OSNC_SPINE_STACK_STRIPS_TAGS, IPV4 | IPV6, ROUTER_BYPASS_VLAN,
	  "VLAN offload hides tags from XDP; turn off rxvlan, or txvlan of a veth's peer, with ethtool -K" },
	{ OSNC_SPINE_STACK_MASTER, IPV4 | IPV6, ROUTER_BYPASS_NEVER, "it is a port of a bridge, bond or VRF" },
	{ OSNC_SPINE_STACK_IPV6_DISABLED, IPV6, ROUTER_BYPASS_NEVER, "IPv6 is disabled on it" },
	{ OSNC_SPINE_STACK_IPV6_MTU, EGRESS, ROUTER_BYPASS_NEVER, "its IPv6 MTU is below its link MTU" },
	{ OSNC_SPINE_STACK_GENERIC_XDP, IPV4 | IPV6, ROUTER_BYPASS_NEVER, "it runs XDP in generic mode" },
	{ OSNC_SPINE_STACK_GENERIC_XDP | OSNC_SPINE_STACK_NO_XDP_XMIT, EGRESS, ROUTER_BYPASS_NEVER,
	  "its driver does not transmit XDP frames" },
	{ OSNC_SPINE_STACK_PEER_NO_NAPI, EGRESS, ROUTER_BYPASS_NEVER,
	  "its peer does not poll for XDP frames; run ethtool -K PEER gro on" },
	{ OSNC_SPINE_STACK_PEER_CHECKSUM, IPV4 | IPV6, ROUTER_BYPASS_NEVER,
	  "its peer leaves checksums incomplete; run ethtool -K PEER tx off" },
	{ LINK_STACK_UNKNOWN, IPV4 | IPV6, ROUTER_BYPASS_NEVER,
	  "spine.ko did not report the host state; it may be outdated" },
};

static const char *const traffic[] = {
	[EGRESS] = "packets to",
	[IPV4] = "IPv4 from",
	[IPV6] = "IPv6 from",
	[IPV4 | IPV6] = "packets from",
};

static const char *const overrides[] = {
	[ROUTER_BYPASS_NETFILTER] = " (override: router.bypass_netfilter)",
	[ROUTER_BYPASS_IPSEC] = " (override: router.bypass_ipsec)",
	[ROUTER_BYPASS_TC] = " (override: router.bypass_tc)",
	[ROUTER_BYPASS_VLAN] = " (override: router.bypass_vlan)",
	[ROUTER_BYPASS_NEVER] = "",
};

static bool cause_applies(const struct cause *cause, const struct yield_device *device, json_t *reasons)
{
	char name[IF_NAMESIZE];

	if (!(device->stack & cause->stack))
		return false;
	if (reasons)
		json_array_append_new(reasons, json_sprintf("%s %s: %s%s", traffic[cause->families],
							    if_indextoname(device->index, name) ? name : "?",
							    cause->text, overrides[cause->bypass]));
	return true;
}

struct route_yield yield_decide(const struct yield_devices *devices, const struct spined_settings *settings,
				json_t *reasons)
{
	struct route_yield yield = { .watched = devices->yieldable & OSNC_SPINE_YIELD_FEATURES };

	for (const struct cause *cause = causes; cause < causes + KEEL_COUNT(causes); cause++) {
		if (cause->bypass != ROUTER_BYPASS_NEVER && settings->router_bypass[cause->bypass]) {
			yield.watched &= ~cause->stack;
			continue;
		}
		if (cause->families != EGRESS && cause_applies(cause, &devices->ingress, reasons))
			yield.families |= cause->families;
		for (size_t i = 0; cause->families == EGRESS && i < devices->ports; i++)
			if (cause_applies(cause, &devices->port[i], reasons))
				yield.ports |= 1u << i;
	}
	return yield;
}
