// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/link.h"

#include <errno.h>
#include <linux/if_link.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <stdio.h>

#include "kmod/include/uapi/linux/osnc_spine.h"
#include "tools/lib/keel/rtnetlink.h"

static int ask(int type, int flags, int (*fill)(struct nl_msg *message, const void *arg), const void *wish,
	       nl_recvmsg_msg_cb_t answer, void *arg, struct keel_buffer *error)
{
	const struct ifinfomsg header = { .ifi_family = AF_UNSPEC };
	struct nl_sock *socket = keel_rtnetlink_open();
	struct nl_msg *message = keel_rtnetlink_message(type, flags, &header, sizeof(header));
	int ret = socket && message ? fill(message, wish) : -ENOMEM;

	if (ret)
		nlmsg_free(message);
	else
		ret = keel_rtnetlink_ask(socket, message, answer, arg, error);
	nl_socket_free(socket);
	return ret;
}

struct wish {
	const char *name;
	uint32_t lower, limit;
	uint16_t port;
};

static int fill_new(struct nl_msg *message, const void *arg)
{
	const struct wish *wish = arg;
	struct nlattr *info, *data;

	if (nla_put_string(message, IFLA_IFNAME, wish->name) || nla_put_u32(message, IFLA_LINK, wish->lower))
		return -ENOMEM;
	info = nla_nest_start(message, IFLA_LINKINFO);
	if (!info || nla_put_string(message, IFLA_INFO_KIND, OSNC_SPINE_LINK_KIND))
		return -ENOMEM;
	data = nla_nest_start(message, IFLA_INFO_DATA);
	if (!data || (wish->limit && nla_put_u32(message, OSNC_SPINE_LINK_LIMIT, wish->limit)) ||
	    (wish->port && nla_put_u16(message, OSNC_SPINE_LINK_PORT, wish->port)) || nla_nest_end(message, data) < 0)
		return -ENOMEM;
	return nla_nest_end(message, info) < 0 ? -ENOMEM : 0;
}

static int fill_name(struct nl_msg *message, const void *name)
{
	return nla_put_string(message, IFLA_IFNAME, name) ? -ENOMEM : 0;
}

/* Makes the kernel leave other kinds of device out of a dump. */
static int link_fill_kind(struct nl_msg *message, const void *arg)
{
	struct nlattr *info = nla_nest_start(message, IFLA_LINKINFO);

	if (!info || nla_put_string(message, IFLA_INFO_KIND, OSNC_SPINE_LINK_KIND))
		return -ENOMEM;
	return nla_nest_end(message, info) < 0 ? -ENOMEM : 0;
}

int link_make(const char *name, const char *lower, uint32_t limit, uint16_t port, struct keel_buffer *error)
{
	const struct wish wish = { name, if_nametoindex(lower), limit, port };

	if (!*name || strlen(name) >= IF_NAMESIZE) {
		keel_buffer_puts(error, "a device name must have 1 to 15 bytes");
		return -EINVAL;
	}
	if (!wish.lower) {
		keel_buffer_printf(error, "device %s not found", lower);
		return -ENODEV;
	}
	return ask(RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, fill_new, &wish, NULL, NULL, error);
}

struct link_change {
	const char *name;
	enum osnc_spine_link_attribute attribute;
	uint32_t value;
};

static int link_fill_change(struct nl_msg *message, const void *arg)
{
	const struct link_change *change = arg;
	struct nlattr *info = fill_name(message, change->name) ? NULL : nla_nest_start(message, IFLA_LINKINFO), *data;

	if (!info || nla_put_string(message, IFLA_INFO_KIND, OSNC_SPINE_LINK_KIND))
		return -ENOMEM;
	data = nla_nest_start(message, IFLA_INFO_DATA);
	if (!data || nla_put_u32(message, (int)change->attribute, change->value) || nla_nest_end(message, data) < 0)
		return -ENOMEM;
	return nla_nest_end(message, info) < 0 ? -ENOMEM : 0;
}

int link_set_cpu(const char *name, uint32_t cpu, struct keel_buffer *error)
{
	const struct link_change change = { .name = name, .attribute = OSNC_SPINE_LINK_CPU, .value = cpu };

	return ask(RTM_NEWLINK, 0, link_fill_change, &change, NULL, NULL, error);
}

int link_set_lock(const char *name, bool is_locked, struct keel_buffer *error)
{
	const struct link_change change = { .name = name, .attribute = OSNC_SPINE_LINK_LOCK, .value = is_locked };

	return ask(RTM_NEWLINK, 0, link_fill_change, &change, NULL, NULL, error);
}

int link_remove(const char *name, struct keel_buffer *error)
{
	struct link link;
	const int ret = link_find(name, &link, error);

	return ret ? ret : ask(RTM_DELLINK, 0, fill_name, name, NULL, NULL, error);
}

/* ---- looking --------------------------------------------------------------------------------------------------- */

struct visiting {
	int (*visit)(const struct link *link, void *arg);
	void *arg;
	int ret;
};

/* A member of the attribute IFLA_XDP, or NULL. */
static struct nlattr *link_find_xdp(struct nlattr **attrs, int type)
{
	return attrs[IFLA_XDP] ? nla_find(nla_data(attrs[IFLA_XDP]), nla_len(attrs[IFLA_XDP]), type) : NULL;
}

static int read_link(struct nl_msg *message, void *arg)
{
	struct nlattr *attrs[IFLA_MAX + 1] = { NULL }, *info[IFLA_INFO_MAX + 1] = { NULL },
					*data[OSNC_SPINE_LINK_MAX + 1] = { NULL };
	const struct ifinfomsg *header = nlmsg_data(nlmsg_hdr(message));
	struct visiting *visiting = arg;
	struct link link = { .index = (uint32_t)header->ifi_index, .up = header->ifi_flags & IFF_UP };

	if (visiting->ret || nlmsg_parse(nlmsg_hdr(message), sizeof(*header), attrs, IFLA_MAX, NULL) ||
	    !attrs[IFLA_LINKINFO] || !attrs[IFLA_IFNAME] || !attrs[IFLA_LINK] ||
	    nla_parse_nested(info, IFLA_INFO_MAX, attrs[IFLA_LINKINFO], NULL) || !info[IFLA_INFO_KIND] ||
	    strcmp(nla_get_string(info[IFLA_INFO_KIND]), OSNC_SPINE_LINK_KIND) || !info[IFLA_INFO_DATA] ||
	    nla_parse_nested(data, OSNC_SPINE_LINK_MAX, info[IFLA_INFO_DATA], NULL) || !data[OSNC_SPINE_LINK_LIMIT] ||
	    !data[OSNC_SPINE_LINK_COUNT])
		return NL_OK;
	snprintf(link.name, sizeof(link.name), "%s", nla_get_string(attrs[IFLA_IFNAME]));
	link.lower = nla_get_u32(attrs[IFLA_LINK]);
	link.elsewhere = attrs[IFLA_LINK_NETNSID] != NULL;
	link.limit = nla_get_u32(data[OSNC_SPINE_LINK_LIMIT]);
	link.count = nla_get_u32(data[OSNC_SPINE_LINK_COUNT]);
	link.stack = data[OSNC_SPINE_LINK_STACK] ? nla_get_u32(data[OSNC_SPINE_LINK_STACK]) : LINK_STACK_UNKNOWN;
	link.yieldable = data[OSNC_SPINE_LINK_YIELD] ? nla_get_u32(data[OSNC_SPINE_LINK_YIELD]) : 0;
	link.cpu = data[OSNC_SPINE_LINK_CPU] ? (int)nla_get_u32(data[OSNC_SPINE_LINK_CPU]) : -1;
	if (link_find_xdp(attrs, IFLA_XDP_ATTACHED))
		link.xdp = nla_get_u8(link_find_xdp(attrs, IFLA_XDP_ATTACHED));
	link.has_idle_program = link.xdp == XDP_ATTACHED_SKB && !data[OSNC_SPINE_LINK_RUNS_GENERIC];
	link.has_fallback = data[OSNC_SPINE_LINK_FALLBACK];
	link.is_unlocked = data[OSNC_SPINE_LINK_LOCK] && !nla_get_u32(data[OSNC_SPINE_LINK_LOCK]);
	link.reads_index = data[OSNC_SPINE_LINK_READS_INDEX];
	visiting->ret = visiting->visit(&link, visiting->arg);
	return NL_OK;
}

int link_each(int (*visit)(const struct link *link, void *arg), void *arg, struct keel_buffer *error)
{
	struct visiting visiting = { visit, arg, 0 };
	const int ret = ask(RTM_GETLINK, NLM_F_DUMP, link_fill_kind, NULL, read_link, &visiting, error);

	return ret ? ret : visiting.ret;
}

static int take(const struct link *link, void *out)
{
	*(struct link *)out = *link;
	return 0;
}

int link_find(const char *name, struct link *out, struct keel_buffer *error)
{
	struct visiting visiting = { take, out, 0 };
	int ret;

	out->index = 0;
	if (!if_nametoindex(name)) {
		keel_buffer_printf(error, "device %s not found", name);
		return -ENODEV;
	}
	ret = ask(RTM_GETLINK, 0, fill_name, name, read_link, &visiting, error);
	if (!ret && !out->index) {
		keel_buffer_printf(error, "%s is not a spine device", name);
		ret = -EINVAL;
	}
	return ret;
}

static int link_read_lower(struct nl_msg *message, void *arg)
{
	const struct ifinfomsg *header = nlmsg_data(nlmsg_hdr(message));
	struct nlattr *attrs[IFLA_MAX + 1] = { NULL };
	struct link_lower *lower = arg;

	if (nlmsg_parse(nlmsg_hdr(message), sizeof(*header), attrs, IFLA_MAX, NULL))
		return NL_OK;
	lower->up = header->ifi_flags & IFF_UP;
	if (link_find_xdp(attrs, IFLA_XDP_PROG_ID))
		lower->program = nla_get_u32(link_find_xdp(attrs, IFLA_XDP_PROG_ID));
	return NL_OK;
}

int link_query_lower(const struct link *link, struct link_lower *out, struct keel_buffer *error)
{
	*out = (struct link_lower){ .up = false };
	if (!if_indextoname(link->lower, out->name))
		return -ENODEV;
	return ask(RTM_GETLINK, 0, fill_name, out->name, link_read_lower, out, error);
}
