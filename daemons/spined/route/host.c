// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/route/host.h"

#include <linux/fib_rules.h>
#include <linux/if_link.h>
#include <linux/netconf.h>
#include <net/if.h>
#include <sys/socket.h>

#include "daemons/spined/route/attribute.h"
#include "kmod/include/uapi/linux/osnc_spine.h"

#define STRICT 1 /* of rp_filter: the way back must be by the same device */
#define LOOSE 2  /* there must be one */

void route_host_begin(struct route_host *host)
{
	memset(host->forwards, 0, sizeof(host->forwards));
	memset(host->rules, 0, sizeof(host->rules));
	memset(host->odd_rules, 0, sizeof(host->odd_rules));
	host->reverse = 0;
}

static bool read_link(struct route_host *host, struct route_mirror *mirror, const struct nlmsghdr *message)
{
	const struct ifinfomsg *header = NLMSG_DATA(message);
	const struct rtattr *found[ROUTE_ATTRIBUTES];
	struct route_link link = { 0 };
	uint32_t i, most;

	if (!route_attributes(message, sizeof(*header), found))
		return false;
	link.device = (uint32_t)header->ifi_index;
	if (route_attribute_has(found[IFLA_ADDRESS], sizeof(link.hardware)))
		memcpy(link.hardware, RTA_DATA(found[IFLA_ADDRESS]), sizeof(link.hardware));
	if (link.device == host->device)
		memcpy(host->hardware, link.hardware, sizeof(host->hardware));
	most = route_attribute_number(found[IFLA_MTU], 0);
	link.most = most < UINT16_MAX ? (uint16_t)most : UINT16_MAX;
	for (i = 0; i < host->ports; i++) {
		if (host->port[i].device != link.device)
			continue;
		link.port = header->ifi_flags & IFF_UP ? host->port[i].handle : 0;
		if (i < ROUTE_YIELD_PORTS && host->yield.ports >> i & 1)
			link.port = 0;
		route_mirror_link(mirror, &link);
	}
	return true;
}

/* Three rules are usual, of IPv6 the first two: all packets ask the local, the main and the default table. */
static bool is_usual(const struct fib_rule_hdr *rule, const struct rtattr *found[ROUTE_ATTRIBUTES])
{
	const uint32_t table = route_attribute_number(found[FRA_TABLE], rule->table);
	const uint32_t priority = route_attribute_number(found[FRA_PRIORITY], 0);
	uint32_t i;

	for (i = 0; i < ROUTE_ATTRIBUTES; i++)
		if (found[i] && i != FRA_TABLE && i != FRA_PRIORITY && i != FRA_PROTOCOL && i != FRA_PAD &&
		    (i != FRA_SUPPRESS_PREFIXLEN || route_attribute_number(found[i], 0) != UINT32_MAX))
			return false;
	return rule->action == FR_ACT_TO_TBL && !rule->src_len && !rule->dst_len && !rule->tos &&
	       !(rule->flags & FIB_RULE_INVERT) &&
	       ((table == RT_TABLE_LOCAL && !priority) || (table == RT_TABLE_MAIN && priority == 32766) ||
		(table == RT_TABLE_DEFAULT && priority == 32767));
}

static bool read_rule(struct route_host *host, const struct nlmsghdr *message)
{
	const struct fib_rule_hdr *rule = NLMSG_DATA(message);
	const struct rtattr *found[ROUTE_ATTRIBUTES];
	uint32_t family;

	if (!route_attributes(message, sizeof(*rule), found))
		return false;
	if (rule->family != AF_INET && rule->family != AF_INET6)
		return true;
	family = rule->family == AF_INET ? ROUTER_IPV4 : ROUTER_IPV6;
	if (is_usual(rule, found))
		host->rules[family]++;
	else
		host->odd_rules[family] = true;
	return true;
}

/* IPv4 forwards what comes in by a device as that device's settings say, IPv6 as those of all do. */
static bool read_settings(struct route_host *host, const struct nlmsghdr *message)
{
	const struct netconfmsg *header = NLMSG_DATA(message);
	const struct rtattr *found[ROUTE_ATTRIBUTES];
	uint32_t device, reverse;
	bool forwards;

	if (!route_attributes(message, sizeof(*header), found))
		return false;
	device = route_attribute_number(found[NETCONFA_IFINDEX], 0);
	forwards = route_attribute_number(found[NETCONFA_FORWARDING], 0);
	reverse = route_attribute_number(found[NETCONFA_RP_FILTER], 0);
	if (header->ncm_family == AF_INET && device == host->device)
		host->forwards[ROUTER_IPV4] = forwards;
	else if (header->ncm_family == AF_INET6 && device == (uint32_t)NETCONFA_IFINDEX_ALL)
		host->forwards[ROUTER_IPV6] = forwards;
	if (header->ncm_family == AF_INET && (device == host->device || device == (uint32_t)NETCONFA_IFINDEX_ALL) &&
	    reverse > host->reverse)
		host->reverse = reverse;
	return true;
}

bool route_host_message(struct route_host *host, struct route_mirror *mirror, const struct nlmsghdr *message)
{
	switch (message->nlmsg_type) {
	case RTM_NEWLINK:
		return read_link(host, mirror, message);
	case RTM_NEWRULE:
		return read_rule(host, message);
	case RTM_NEWNETCONF:
		return read_settings(host, message);
	default:
		return true;
	}
}

const char *route_host_obstacle(const struct route_host *host, const struct route_mirror *mirror, uint32_t family)
{
	if (!host->forwards[family])
		return "forwarding is disabled";
	if (host->odd_rules[family] || host->rules[family] != (family == ROUTER_IPV4 ? 3 : 2))
		return "policy routing rules exist";
	if (family == ROUTER_IPV4 && host->reverse == STRICT)
		return "rp_filter is strict";
	if (mirror->unplaced || mirror->unheld)
		return "the routes exceed the router's capacity";
	return NULL;
}

struct router_self route_host_self(const struct route_host *host, const struct route_mirror *mirror)
{
	const uint8_t watched = (uint8_t)host->yield.watched;
	struct router_self self = { 0 };

	memcpy(self.hardware, host->hardware, sizeof(self.hardware));
	for (uint32_t family = 0; family < ROUTER_FAMILIES; family++)
		self.on[family] = !(host->yield.families >> family & 1) && !route_host_obstacle(host, mirror, family);
	self.loose[ROUTER_IPV4] = host->reverse == LOOSE;
	self.yield[ROUTER_IPV4] = watched & ~OSNC_SPINE_STACK_NETFILTER_IPV6;
	self.yield[ROUTER_IPV6] = watched & ~OSNC_SPINE_STACK_NETFILTER_IPV4;
	return self;
}
