// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/route/message.h"

#include <linux/neighbour.h>
#include <sys/socket.h>

#include "daemons/spined/route/attribute.h"

_Static_assert(RTA_MAX < ROUTE_ATTRIBUTES && NDA_MAX < ROUTE_ATTRIBUTES, "attributes that are not known");

static size_t size_of(uint8_t family)
{
	return family == ROUTER_IPV4 ? 4 : 16;
}

/* false: another family. */
static bool read_family(uint8_t family, uint8_t *out)
{
	*out = family == AF_INET ? ROUTER_IPV4 : ROUTER_IPV6;
	return family == AF_INET || family == AF_INET6;
}

/* The extension knows only the MTU of a device, not that of a route. */
static bool metrics_have_mtu(const struct rtattr *metrics)
{
	const char *at = metrics ? RTA_DATA(metrics) : NULL;
	size_t left = metrics ? RTA_PAYLOAD(metrics) : 0;

	while (left >= sizeof(struct rtattr)) {
		const struct rtattr *metric = (const struct rtattr *)(const void *)at;
		const size_t size = RTA_ALIGN(metric->rta_len);

		if (metric->rta_type == RTAX_MTU)
			return true;
		if (size < sizeof(*metric) || size > left)
			break;
		at += size;
		left -= size;
	}
	return false;
}

/* What is sent to one neighbour, or directly; the rest is the host's, odd if it is not the prefix's for all packets. */
static void understand(const struct rtmsg *route, const struct rtattr *found[ROUTE_ATTRIBUTES], struct route_news *news)
{
	news->kind = ROUTE_HOST;
	news->odd = route->rtm_tos || route->rtm_src_len;
	if (route->rtm_type != RTN_UNICAST || (route->rtm_flags & RTNH_F_DEAD)) {
		news->kind = ROUTE_MARTIAN;
		return;
	}
	if (news->odd || !news->device || found[RTA_MULTIPATH] || found[RTA_VIA] || found[RTA_ENCAP_TYPE] ||
	    metrics_have_mtu(found[RTA_METRICS]))
		return;
	if (!found[RTA_GATEWAY]) {
		news->kind = ROUTE_LINK;
	} else if (route_attribute_has(found[RTA_GATEWAY], size_of(news->prefix.family))) {
		news->kind = ROUTE_VIA;
		memcpy(news->gateway, RTA_DATA(found[RTA_GATEWAY]), size_of(news->prefix.family));
	}
}

static bool read_route(struct route_mirror *mirror, const struct nlmsghdr *message)
{
	const struct rtmsg *route = NLMSG_DATA(message);
	const struct rtattr *found[ROUTE_ATTRIBUTES];
	static const uint8_t zero[16];
	struct route_news news = { .gone = message->nlmsg_type == RTM_DELROUTE,
				   .replaces = !!(message->nlmsg_flags & NLM_F_REPLACE) };
	uint8_t family;

	if (!route_attributes(message, sizeof(*route), found))
		return false;
	if (!read_family(route->rtm_family, &family) || (route->rtm_flags & RTM_F_CLONED))
		return true;
	if (route->rtm_dst_len && !route_attribute_has(found[RTA_DST], size_of(family)))
		return false;
	news.prefix = route_prefix_of(family, found[RTA_DST] ? RTA_DATA(found[RTA_DST]) : zero, route->rtm_dst_len);
	news.table = route_attribute_number(found[RTA_TABLE], route->rtm_table);
	news.metric = route_attribute_number(found[RTA_PRIORITY], 0);
	news.device = route_attribute_number(found[RTA_OIF], 0);
	if (news.table != RT_TABLE_MAIN && news.table != RT_TABLE_LOCAL &&
	    (news.table != RT_TABLE_DEFAULT || family == ROUTER_IPV6)) /* IPv6 has no rule for that one */
		return true;
	understand(route, found, &news);
	route_mirror_route(mirror, &news);
	return true;
}

static bool read_neighbour(struct route_mirror *mirror, const struct nlmsghdr *message)
{
	const uint16_t valid = NUD_PERMANENT | NUD_NOARP | NUD_REACHABLE | NUD_PROBE | NUD_STALE | NUD_DELAY;
	const struct ndmsg *neighbour = NLMSG_DATA(message);
	const struct rtattr *found[ROUTE_ATTRIBUTES];
	struct route_neighbour_news news = { 0 };

	if (!route_attributes(message, sizeof(*neighbour), found))
		return false;
	if (!read_family(neighbour->ndm_family, &news.family) || (neighbour->ndm_flags & NTF_PROXY))
		return true;
	if (!route_attribute_has(found[NDA_DST], size_of(news.family)))
		return false;
	memcpy(news.address, RTA_DATA(found[NDA_DST]), size_of(news.family));
	news.device = (uint32_t)neighbour->ndm_ifindex;
	/* Ethernet only: what has another address is the host's */
	news.known = message->nlmsg_type == RTM_NEWNEIGH && (neighbour->ndm_state & valid) && found[NDA_LLADDR] &&
		     RTA_PAYLOAD(found[NDA_LLADDR]) == sizeof(news.hardware);
	news.lasting = !!(neighbour->ndm_state & (NUD_PERMANENT | NUD_NOARP));
	if (news.known)
		memcpy(news.hardware, RTA_DATA(found[NDA_LLADDR]), sizeof(news.hardware));
	route_mirror_neighbour(mirror, &news);
	return true;
}

bool route_message(struct route_mirror *mirror, const struct nlmsghdr *message)
{
	switch (message->nlmsg_type) {
	case RTM_NEWROUTE:
	case RTM_DELROUTE:
		return read_route(mirror, message);
	case RTM_NEWNEIGH:
	case RTM_DELNEIGH:
		return read_neighbour(mirror, message);
	default:
		return true;
	}
}
