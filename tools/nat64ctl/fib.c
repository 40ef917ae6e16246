// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/fib.h"

#include <errno.h>
#include <netlink/attr.h>

struct fib_walk {
	fib_visit_fn *visit;
	void *arg;
	int result;
};

static void fib_read_address(const struct nlattr *attribute, struct in6_addr *address)
{
	if (attribute)
		nla_memcpy(address, attribute, sizeof(*address));
}

static int fib_visit_hops(const struct fib_walk *walk, struct fib_route *route, const struct nlattr *hops)
{
	const struct rtnexthop *hop = nla_data(hops);
	int left = nla_len(hops), ret = 0;

	route->has_options = true;
	while (!ret && left >= (int)sizeof(*hop) && RTNH_OK(hop, left)) {
		route->device = hop->rtnh_ifindex;
		ret = walk->visit(route, walk->arg);
		left -= RTNH_ALIGN(hop->rtnh_len);
		hop = RTNH_NEXT(hop);
	}
	return ret;
}

static int fib_read(struct nl_msg *message, void *arg)
{
	const struct rtmsg *header = nlmsg_data(nlmsg_hdr(message));
	struct nlattr *attrs[RTA_MAX + 1] = { NULL };
	struct fib_walk *walk = arg;
	struct fib_route route;

	if (walk->result || nlmsg_parse(nlmsg_hdr(message), sizeof(*header), attrs, RTA_MAX, NULL) ||
	    (header->rtm_family != AF_INET && header->rtm_family != AF_INET6))
		return NL_OK;
	route = (struct fib_route){
		.family = header->rtm_family,
		.length = header->rtm_dst_len,
		.protocol = header->rtm_protocol,
		.type = header->rtm_type,
		.table = attrs[RTA_TABLE] ? nla_get_u32(attrs[RTA_TABLE]) : header->rtm_table,
		.metric = attrs[RTA_PRIORITY] ? nla_get_u32(attrs[RTA_PRIORITY]) : 0,
		.device = attrs[RTA_OIF] ? nla_get_u32(attrs[RTA_OIF]) : 0,
		.has_options = attrs[RTA_METRICS] || attrs[RTA_VIA] || header->rtm_src_len || header->rtm_tos,
	};
	fib_read_address(attrs[RTA_DST], &route.destination);
	fib_read_address(attrs[RTA_GATEWAY], &route.gateway);
	fib_read_address(attrs[RTA_PREFSRC], &route.source);
	walk->result = attrs[RTA_MULTIPATH] ? fib_visit_hops(walk, &route, attrs[RTA_MULTIPATH])
					    : walk->visit(&route, walk->arg);
	return NL_OK;
}

int fib_dump(struct nl_sock *socket, int family, fib_visit_fn *visit, void *arg, struct keel_buffer *error)
{
	const struct rtmsg header = { .rtm_family = family };
	struct fib_walk walk = { .visit = visit, .arg = arg };
	const int ret = keel_rtnetlink_ask(socket,
					   keel_rtnetlink_message(RTM_GETROUTE, NLM_F_DUMP, &header, sizeof(header)),
					   fib_read, &walk, error);

	return ret ? ret : walk.result;
}

static int fib_put_address(struct nl_msg *message, int type, int family, const struct in6_addr *address)
{
	return IN6_IS_ADDR_UNSPECIFIED(address) ? 0 : nla_put(message, type, family == AF_INET ? 4 : 16, address);
}

static struct nl_msg *fib_message(int type, int flags, const struct rtmsg *header, const struct fib_route *route)
{
	struct nl_msg *message = keel_rtnetlink_message(type, flags, header, sizeof(*header));

	if (message && (nla_put(message, RTA_DST, route->family == AF_INET ? 4 : 16, &route->destination) ||
			fib_put_address(message, RTA_GATEWAY, route->family, &route->gateway) ||
			fib_put_address(message, RTA_PREFSRC, route->family, &route->source) ||
			fib_put_address(message, RTA_SRC, route->family, &route->from) ||
			(route->metric && nla_put_u32(message, RTA_PRIORITY, route->metric)) ||
			nla_put_u32(message, RTA_OIF, route->device))) {
		nlmsg_free(message);
		return NULL;
	}
	return message;
}

static int fib_copy(const struct fib_route *route, void *arg)
{
	*(struct fib_route *)arg = *route;
	return 0;
}

int fib_lookup6(struct nl_sock *socket, const struct in6_addr *destination, unsigned device, struct fib_route *route)
{
	const struct fib_route wanted = { .family = AF_INET6, .destination = *destination, .device = device };
	const struct rtmsg header = { .rtm_family = AF_INET6, .rtm_dst_len = 128 };
	struct fib_walk walk = { .visit = fib_copy, .arg = route };

	*route = (struct fib_route){ 0 };
	return keel_rtnetlink_ask(socket, fib_message(RTM_GETROUTE, 0, &header, &wanted), fib_read, &walk, NULL);
}

static int fib_change(struct nl_sock *socket, int type, int flags, const struct fib_route *route,
		      struct keel_buffer *error)
{
	const bool direct = IN6_IS_ADDR_UNSPECIFIED(&route->gateway);
	const struct rtmsg header = {
		.rtm_family = route->family,
		.rtm_dst_len = route->length,
		.rtm_src_len = IN6_IS_ADDR_UNSPECIFIED(&route->from) ? 0 : 128,
		.rtm_table = RT_TABLE_MAIN,
		.rtm_protocol = FIB_PROTOCOL,
		.rtm_scope = direct ? RT_SCOPE_LINK : RT_SCOPE_UNIVERSE,
		.rtm_type = RTN_UNICAST,
		.rtm_flags = direct ? 0 : RTNH_F_ONLINK,
	};

	return keel_rtnetlink_ask(socket, fib_message(type, flags, &header, route), NULL, NULL, error);
}

int fib_add(struct nl_sock *socket, const struct fib_route *route, int flags, struct keel_buffer *error)
{
	return fib_change(socket, RTM_NEWROUTE, NLM_F_CREATE | flags, route, error);
}

int fib_remove(struct nl_sock *socket, const struct fib_route *route, struct keel_buffer *error)
{
	return fib_change(socket, RTM_DELROUTE, 0, route, error);
}
