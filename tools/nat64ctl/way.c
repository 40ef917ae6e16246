// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/way.h"

#include <arpa/inet.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <netlink/netlink.h>

static int note_way(struct nl_msg *message, void *arg)
{
	struct nlattr *attrs[RTA_MAX + 1] = { NULL };
	struct way4 *way = arg;

	if (nlmsg_parse(nlmsg_hdr(message), sizeof(struct rtmsg), attrs, RTA_MAX, NULL))
		return NL_SKIP;
	way->type = ((const struct rtmsg *)nlmsg_data(nlmsg_hdr(message)))->rtm_type;
	way->device = attrs[RTA_OIF] ? nla_get_u32(attrs[RTA_OIF]) : 0;
	return NL_OK;
}

struct way4 way4(struct nl_sock *route, uint32_t source, unsigned device, uint32_t address)
{
	struct rtmsg header = { .rtm_family = AF_INET, .rtm_dst_len = 32, .rtm_src_len = source ? 32 : 0 };
	struct nl_msg *message = keel_rtnetlink_message(RTM_GETROUTE, 0, &header, sizeof(header));
	struct way4 way = { .type = RTN_UNSPEC };

	if (message && (nla_put_u32(message, RTA_DST, htonl(address)) ||
			(source && nla_put_u32(message, RTA_SRC, htonl(source))) ||
			(device && nla_put_u32(message, RTA_IIF, device)))) {
		nlmsg_free(message);
		message = NULL;
	}
	keel_rtnetlink_ask(route, message, note_way, &way, NULL);
	return way;
}

unsigned route6_device(struct nl_sock *route, const struct in6_addr *address)
{
	struct rtmsg header = { .rtm_family = AF_INET6, .rtm_dst_len = 128 };
	struct nl_msg *message = keel_rtnetlink_message(RTM_GETROUTE, 0, &header, sizeof(header));
	struct way4 way = { .type = RTN_UNSPEC };

	if (message && nla_put(message, RTA_DST, sizeof(*address), address)) {
		nlmsg_free(message);
		message = NULL;
	}
	keel_rtnetlink_ask(route, message, note_way, &way, NULL);
	return way.device;
}
