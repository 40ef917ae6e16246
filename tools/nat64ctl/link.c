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

struct link_stacking {
	unsigned index;
	bool is_lower;
};

static int link_read_stacking(struct nl_msg *message, void *arg)
{
	const struct ifinfomsg *header = nlmsg_data(nlmsg_hdr(message));
	struct nlattr *attrs[IFLA_MAX + 1] = { NULL };
	struct link_stacking *stacking = arg;

	if (nlmsg_parse(nlmsg_hdr(message), sizeof(*header), attrs, IFLA_MAX, NULL))
		return NL_OK;
	if ((unsigned)header->ifi_index == stacking->index)
		stacking->is_lower |= attrs[IFLA_MASTER] != NULL;
	else if (attrs[IFLA_LINK] && !attrs[IFLA_LINK_NETNSID])
		stacking->is_lower |= nla_get_u32(attrs[IFLA_LINK]) == stacking->index;
	return NL_OK;
}

bool link_may_be_lower(struct nl_sock *socket, const char *name)
{
	const struct ifinfomsg header = { .ifi_family = AF_UNSPEC };
	struct link_stacking stacking = { .index = if_nametoindex(name) };

	if (keel_rtnetlink_ask(socket, keel_rtnetlink_message(RTM_GETLINK, NLM_F_DUMP, &header, sizeof(header)),
			       link_read_stacking, &stacking, NULL))
		return true;
	return !stacking.index || stacking.is_lower;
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

int link_set_alias(struct nl_sock *socket, const char *name, const char *alias, struct keel_buffer *error)
{
	struct nl_msg *message = link_message(RTM_NEWLINK, 0, name);

	if (message && nla_put_string(message, IFLA_IFALIAS, alias)) {
		nlmsg_free(message);
		message = NULL;
	}
	return keel_rtnetlink_ask(socket, message, NULL, NULL, error);
}

int link_remove(struct nl_sock *socket, const char *name, struct keel_buffer *error)
{
	return keel_rtnetlink_ask(socket, link_message(RTM_DELLINK, 0, name), NULL, NULL, error);
}

void link_disable_link_local(struct nl_sock *socket, const char *name)
{
	struct nl_msg *message = link_message(RTM_NEWLINK, 0, name);
	struct nlattr *families = message ? nla_nest_start(message, IFLA_AF_SPEC) : NULL;
	struct nlattr *family = families ? nla_nest_start(message, AF_INET6) : NULL;

	if (!family || nla_put_u8(message, IFLA_INET6_ADDR_GEN_MODE, IN6_ADDR_GEN_MODE_NONE)) {
		nlmsg_free(message);
		return;
	}
	nla_nest_end(message, family);
	nla_nest_end(message, families);
	keel_rtnetlink_ask(socket, message, NULL, NULL, NULL);
}

/* Completes and sends a request for a new device. data holds the kind's attributes. Frees both messages. */
static int link_add(struct nl_sock *socket, struct nl_msg *message, const char *kind, struct nl_msg *data,
		    bool complete, struct keel_buffer *error)
{
	struct nlattr *info = complete ? nla_nest_start(message, IFLA_LINKINFO) : NULL;

	if (!info || nla_put_string(message, IFLA_INFO_KIND, kind) || nla_put_nested(message, IFLA_INFO_DATA, data) ||
	    nla_nest_end(message, info) < 0)
		nlmsg_free(keel_take(message));
	nlmsg_free(data);
	return keel_rtnetlink_ask(socket, message, NULL, NULL, error);
}

int link_add_veth(struct nl_sock *socket, const char *name, const char *peer, int namespace, struct keel_buffer *error)
{
	/* udev would replace a random MAC address a moment later, and leave the peer with a stale neighbour entry. */
	static const uint8_t mac[ETH_ALEN] = { 0x02, 0, 0, 0, 0x64, 0x01 };
	struct nl_msg *message = link_message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, name), *data = nlmsg_alloc();
	struct nl_msg *other = link_message(RTM_NEWLINK, 0, peer);
	const bool complete = message && data && other && !nla_put(message, IFLA_ADDRESS, sizeof(mac), mac) &&
			      !nla_put_u32(other, IFLA_NET_NS_FD, namespace) &&
			      !nla_put_nested(data, VETH_INFO_PEER, other);

	nlmsg_free(other);
	return link_add(socket, message, "veth", data, complete, error);
}

static int link_add_child_of_kind(struct nl_sock *socket, unsigned lower, const char *name, int namespace, bool ipvlan,
				  struct keel_buffer *error)
{
	struct nl_msg *message = link_message(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, name), *data = nlmsg_alloc();
	const bool complete = message && data && !nla_put_u32(message, IFLA_LINK, lower) &&
			      !nla_put_u32(message, IFLA_NET_NS_FD, namespace) &&
			      !(ipvlan ? nla_put_u16(data, IFLA_IPVLAN_MODE, IPVLAN_MODE_L2)
				       : nla_put_u32(data, IFLA_MACVLAN_MODE, MACVLAN_MODE_BRIDGE));

	return link_add(socket, message, ipvlan ? "ipvlan" : "macvlan", data, complete, error);
}

int link_add_child(struct nl_sock *socket, unsigned lower, const char *name, int namespace, struct keel_buffer *error)
{
	return link_add_child_of_kind(socket, lower, name, namespace, true, NULL)
		       ? link_add_child_of_kind(socket, lower, name, namespace, false, error)
		       : 0;
}

static struct nl_msg *link_address_message(int type, int flags, const struct link_address *address)
{
	const struct ifaddrmsg header = { .ifa_family = address->family,
					  .ifa_prefixlen = address->length,
					  .ifa_flags = address->flags,
					  .ifa_index = address->device };
	struct nl_msg *message = keel_rtnetlink_message(type, flags, &header, sizeof(header));
	const int size = address->family == AF_INET ? 4 : 16;

	if (message &&
	    (nla_put(message, IFA_LOCAL, size, &address->local) || nla_put_u8(message, IFA_PROTO, address->protocol)))
		nlmsg_free(keel_take(message));
	return message;
}

int link_address_add(struct nl_sock *socket, const struct link_address *address, struct keel_buffer *error)
{
	return keel_rtnetlink_ask(socket, link_address_message(RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, address), NULL,
				  NULL, error);
}

int link_address_remove(struct nl_sock *socket, const struct link_address *address, struct keel_buffer *error)
{
	return keel_rtnetlink_ask(socket, link_address_message(RTM_DELADDR, 0, address), NULL, NULL, error);
}

static int link_address_collect(struct nl_msg *message, void *list)
{
	const struct ifaddrmsg *header = nlmsg_data(nlmsg_hdr(message));
	struct nlattr *attrs[IFA_MAX + 1] = { NULL }, *local;
	struct link_address address;

	if (nlmsg_parse(nlmsg_hdr(message), sizeof(*header), attrs, IFA_MAX, NULL) ||
	    (header->ifa_family != AF_INET && header->ifa_family != AF_INET6))
		return NL_OK;
	local = attrs[IFA_LOCAL] ? attrs[IFA_LOCAL] : attrs[IFA_ADDRESS];
	if (!local)
		return NL_OK;
	address = (struct link_address){ .family = header->ifa_family,
					 .length = header->ifa_prefixlen,
					 .flags = header->ifa_flags,
					 .scope = header->ifa_scope,
					 .protocol = attrs[IFA_PROTO] ? nla_get_u8(attrs[IFA_PROTO]) : 0,
					 .device = header->ifa_index };
	nla_memcpy(&address.local, local, sizeof(address.local));
	keel_buffer_append(list, &address, sizeof(address));
	return NL_OK;
}

int link_address_list(struct nl_sock *socket, struct keel_buffer *list, struct keel_buffer *error)
{
	const struct ifaddrmsg header = { .ifa_family = AF_UNSPEC };
	const int ret = keel_rtnetlink_ask(socket,
					   keel_rtnetlink_message(RTM_GETADDR, NLM_F_DUMP, &header, sizeof(header)),
					   link_address_collect, list, error);

	return list->failed ? -ENOMEM : ret;
}

int link_address_flags(struct nl_sock *socket, unsigned device, int family, const struct in6_addr *address)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	const int ret = link_address_list(socket, &list, NULL);
	const struct link_address *own = (const void *)list.data;

	if (ret)
		return ret;
	for (size_t i = 0; i < list.len / sizeof(*own); i++) {
		if (own[i].family != family || (device && own[i].device != device))
			continue;
		if (!memcmp(&own[i].local, address, family == AF_INET ? 4 : 16))
			return own[i].flags;
	}
	return -ENOENT;
}
