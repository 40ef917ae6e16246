// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/link.h"

#include <errno.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netlink/attr.h>

#include <linux/if_ether.h>
#include <linux/ipv6.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>

#include "tools/lib/keel/cleanup.h"

bool link_name_is_valid(const char *name)
{
	return *name && strlen(name) < IF_NAMESIZE && !strpbrk(name, "/:% \t\n\v\f\r") && strcmp(name, ".") != 0 &&
	       strcmp(name, "..") != 0 && strcmp(name, "all") != 0 && strcmp(name, "default") != 0;
}

static struct nl_msg *link_message(int type, int flags, const char *name)
{
	const struct ifinfomsg header = { .ifi_family = AF_UNSPEC };
	struct nl_msg *message = keel_rtnetlink_message(type, flags, &header, sizeof(header));

	if (message && nla_put_string(message, IFLA_IFNAME, name)) {
		nlmsg_free(message);
		return NULL;
	}
	return message;
}

static struct nlattr *link_find_nested(const struct nlattr *nest, int type)
{
	return nest ? nla_find(nla_data(nest), nla_len(nest), type) : NULL;
}

static int link_read(struct nl_msg *message, void *arg)
{
	const struct ifinfomsg *header = nlmsg_data(nlmsg_hdr(message));
	struct nlattr *attrs[IFLA_MAX + 1] = { NULL };
	int32_t settings6[DEVCONF_MAX] = { 0 };
	struct link_state *state = arg;
	const struct nlattr *attribute;

	if (nlmsg_parse(nlmsg_hdr(message), sizeof(*header), attrs, IFLA_MAX, NULL))
		return NL_OK;
	attribute = link_find_nested(link_find_nested(attrs[IFLA_AF_SPEC], AF_INET6), IFLA_INET6_CONF);
	if (attribute)
		nla_memcpy(settings6, attribute, sizeof(settings6));
	*state = (struct link_state){
		.index = header->ifi_index,
		.type = header->ifi_type,
		.up = header->ifi_flags & IFF_UP,
		.running = header->ifi_flags & IFF_RUNNING,
		.carrier_changes = attrs[IFLA_CARRIER_CHANGES] ? nla_get_u32(attrs[IFLA_CARRIER_CHANGES]) : 0,
		.mtu6 = settings6[DEVCONF_DISABLE_IPV6] ? 0 : settings6[DEVCONF_MTU6],
	};
	return NL_OK;
}

int link_get(struct nl_sock *socket, const char *name, struct link_state *state, struct keel_buffer *error)
{
	*state = (struct link_state){ 0 };
	return keel_rtnetlink_ask(socket, link_message(RTM_GETLINK, 0, name), link_read, state, error);
}

int link_set_up(struct nl_sock *socket, const char *name, unsigned mtu, struct keel_buffer *error)
{
	struct nl_msg *message = link_message(RTM_NEWLINK, 0, name);

	if (message && nla_put_u32(message, IFLA_MTU, mtu)) {
		nlmsg_free(message);
		message = NULL;
	}
	if (message) {
		struct ifinfomsg *header = nlmsg_data(nlmsg_hdr(message));

		header->ifi_flags = header->ifi_change = IFF_UP;
	}
	return keel_rtnetlink_ask(socket, message, NULL, NULL, error);
}

int link_remove(struct nl_sock *socket, const char *name, struct keel_buffer *error)
{
	return keel_rtnetlink_ask(socket, link_message(RTM_DELLINK, 0, name), NULL, NULL, error);
}
