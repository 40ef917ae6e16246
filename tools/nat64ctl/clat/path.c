// SPDX-License-Identifier: GPL-2.0-or-later
/* Creates, updates and removes the CLAT's devices, addresses and routes. */
#include "tools/nat64ctl/clat/path.h"

#include <errno.h>
#include <net/if_arp.h>
#include <stdio.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/nat64ctl/change.h"
#include "tools/nat64ctl/fib.h"
#include "tools/nat64ctl/link.h"

#define FIRST_ADDRESS4 0xc0000001 /* 192.0.0.0/29, RFC 7335 */
#define LAST_ADDRESS4 0xc0000006
#define GATEWAY4 0xc0000008 /* the dummy address of RFC 7600 */
#define HEADER_GROWTH 20

static const struct in6_addr clat_host_link_local = { .s6_addr = { 0xfe, 0x80, [15] = 1 } };

static struct in6_addr clat_pad4(uint32_t address)
{
	return (struct in6_addr){ .s6_addr32 = { htonl(address) } };
}

static void clat_path_name(const struct clat_path *path, const char *stem, unsigned link, char name[IF_NAMESIZE])
{
	if (snprintf(name, IF_NAMESIZE, "%s-%s", stem, path->uplink) >= IF_NAMESIZE)
		snprintf(name, IF_NAMESIZE, "%s-%u", stem, link);
}

static int clat_path_choose_address4(struct clat_path *path, struct keel_buffer *error)
{
	for (uint32_t address = FIRST_ADDRESS4; address <= LAST_ADDRESS4; address++) {
		const struct in6_addr padded = clat_pad4(address);

		path->address4.s_addr = htonl(address);
		if (link_address_flags(path->host, 0, AF_INET, &padded) < 0)
			return 0;
	}
	keel_buffer_puts(error, "all addresses of 192.0.0.0/29 are in use");
	return -EADDRINUSE;
}

/* Sets a device up and gives it an address. */
static int clat_device_configure(struct nl_sock *socket, const char *name, unsigned mtu, struct link_address *address,
				 struct keel_buffer *error)
{
	struct link_state state;
	int ret = link_set_up(socket, name, mtu, error);

	if (!ret)
		ret = link_get(socket, name, &state, error);
	if (ret)
		return ret;
	address->device = state.index;
	return link_address_add(socket, address, error);
}

/* A route leads to the other end: with a peer address instead, arp_ignore=1 would silence ARP. */
static int clat_device_configure4(struct nl_sock *socket, const char *name, unsigned mtu, uint32_t own, uint32_t other,
				  unsigned *index, struct keel_buffer *error)
{
	struct link_address address = { .family = AF_INET, .local = clat_pad4(own), .length = 32 };
	struct fib_route route = { .family = AF_INET, .destination = clat_pad4(other), .length = 32 };
	int ret;

	link_disable_link_local(socket, name);
	ret = clat_device_configure(socket, name, mtu, &address, error);
	*index = route.device = address.device;
	return ret ? ret : fib_add(socket, &route, NLM_F_APPEND, error);
}

static int clat_path_create_lan(struct clat_path *path, const struct clat_config *config, struct keel_buffer *error)
{
	const uint32_t own = ntohl(path->address4.s_addr);
	const unsigned mtu = config->mtu - HEADER_GROWTH;
	unsigned inner;
	char name[IF_NAMESIZE];
	int ret;

	clat_path_name(path, "clat", config->link, name);
	keel_buffer_printf(error, "cannot create %s: ", name);
	ret = link_add_veth(path->host, name, CLAT_LAN, path->namespace, error);
	if (ret == -EEXIST)
		keel_buffer_printf(error, "; is another CLAT running on %s?", path->uplink);
	if (ret)
		return ret;
	memcpy(path->device, name, sizeof(name));
	ret = clat_device_configure4(path->inner, CLAT_LAN, mtu, GATEWAY4, own, &inner, error);
	return ret ? ret : clat_device_configure4(path->host, name, mtu, own, GATEWAY4, &path->device_index, error);
}

/* A link without neighbour discovery delivers the whole /64 to the host, which routes the CLAT's address onwards. */
static int clat_path_create_routed(struct clat_path *path, const struct clat_config *config, struct keel_buffer *error)
{
	struct link_address host = {
		.family = AF_INET6, .local = clat_host_link_local, .length = 64, .flags = IFA_F_NODAD
	};
	struct fib_route route = { .family = AF_INET6, .destination = config->address, .length = 128 };
	char name[IF_NAMESIZE];
	int ret;

	if (!clat_observe_forwarding()) {
		keel_buffer_printf(error, "%s needs net.ipv6.conf.all.forwarding=1",
				   path->sharing >= 0 ? "sharing the host's address"
						      : "a device other than Ethernet or Wi-Fi");
		return -EOPNOTSUPP;
	}
	clat_path_name(path, "clat6", config->link, name);
	ret = link_add_veth(path->host, name, CLAT_WAN, path->namespace, error);
	if (!ret)
		ret = clat_device_configure(path->host, name, config->mtu, &host, error);
	route.device = host.device;
	return ret ? ret : fib_add(path->host, &route, NLM_F_EXCL, error);
}

static int clat_path_create_wan(struct clat_path *path, const struct clat_config *config, struct keel_buffer *error)
{
	struct link_address inner = { .family = AF_INET6, .local = config->address, .length = 128 };
	struct link_state uplink;
	int ret;

	keel_buffer_printf(error, "cannot attach to %s: ", path->uplink);
	if (link_address_flags(path->host, 0, AF_INET6, &config->address) >= 0) {
		keel_buffer_puts(error,
				 "the host has the CLAT's IPv6 address; choose an unused one, or use --share-address");
		return -EADDRINUSE;
	}
	ret = link_get(path->host, path->uplink, &uplink, error);
	if (ret)
		return ret;
	path->routed = uplink.type != ARPHRD_ETHER || path->sharing >= 0;
	ret = path->routed ? clat_path_create_routed(path, config, error)
			   : link_add_child(path->host, config->link, CLAT_WAN, path->namespace, error);
	if (!ret)
		ret = clat_device_configure(path->inner, CLAT_WAN, config->mtu, &inner, error);
	path->wan_index = inner.device;
	return ret;
}

static int clat_path_map(struct clat_path *path, const struct clat_config *config, struct keel_buffer *error)
{
	const struct eam eam = { .v4 = { path->address4, 32 }, .v6 = { config->address, 128 } };
	struct keel_netlink *translator = &path->translator;
	int ret;

	keel_buffer_puts(error, "cannot map the address: ");
	ret = tell(translator, instance_message(translator, OSNC_NAT64_CMD_EAMT_REMOVE, 0, CLAT_INSTANCE), error);
	return ret ? ret : change_eamt(translator, OSNC_NAT64_CMD_EAMT_ADD, CLAT_INSTANCE, &eam, 1, error);
}

static int clat_path_set_prefix(struct clat_path *path, const struct clat_config *config, struct keel_buffer *error)
{
	char text[PREFIX_TEXT], *words[] = { CLAT_INSTANCE, text };

	keel_buffer_printf(error, "cannot set the prefix %s: ",
			   prefix6_show(&config->prefix.address, config->prefix.length, text));
	return run_pool6_set(&path->translator, NULL, words, KEEL_COUNT(words), error);
}

/* The route matches only the CLAT's address: any other IPv4 source would leave as an address of the NAT64 prefix. */
static int clat_path_set_gateway(struct clat_path *path, const struct clat_config *config, struct keel_buffer *error)
{
	const struct fib_route route = { .family = AF_INET6,
					 .from = config->address,
					 .gateway = path->routed ? clat_host_link_local : config->gateway,
					 .device = path->wan_index };

	keel_buffer_puts(error, "cannot add the IPv6 route: ");
	return fib_add(path->inner, &route, NLM_F_REPLACE, error);
}

/* The probes of verify.c precede the default route. */
static int clat_path_add_probe_route(struct clat_path *path, const struct clat_config *config,
				     struct keel_buffer *error)
{
	const struct fib_route route = { .family = AF_INET,
					 .destination = clat_pad4(CLAT_PROBE_ADDRESS4),
					 .length = 32,
					 .gateway = clat_pad4(GATEWAY4),
					 .device = path->device_index };

	keel_buffer_puts(error, "cannot add the route for probes: ");
	return fib_add(path->host, &route, NLM_F_APPEND, error);
}

static int clat_path_add_route(struct clat_path *path, const struct clat_config *config, struct keel_buffer *error)
{
	struct fib_route route = { .family = AF_INET,
				   .gateway = clat_pad4(GATEWAY4),
				   .device = path->device_index,
				   .metric = config->metric };
	int ret;

	keel_buffer_puts(error, "cannot add the IPv4 default route: ");
	/* Metric 0 cannot be undercut, so that route goes before its equals. */
	ret = fib_add(path->host, &route, route.metric ? NLM_F_APPEND : 0, error);
	if (ret)
		return ret;
	/* The old route goes last, so that no packet finds none. Another program may have removed it. */
	if (path->has_route && path->metric != config->metric) {
		route.metric = path->metric;
		fib_remove(path->host, &route, NULL);
	}
	path->has_route = true;
	path->metric = config->metric;
	return 0;
}

static int clat_path_create(struct clat_path *path, const struct clat_config *config, struct keel_buffer *error)
{
	const int ret = clat_path_choose_address4(path, error);

	return ret ? ret : clat_path_create_lan(path, config, error);
}

/* Removing the inner ends takes their peers along, and cannot hit a device of another CLAT. */
static void clat_path_destroy(struct clat_path *path)
{
	if (!path->device[0])
		return;
	link_remove(path->inner, CLAT_LAN, NULL);
	link_remove(path->inner, CLAT_WAN, NULL);
	path->device[0] = '\0';
	path->has_route = false;
	path->device_index = path->wan_index = 0;
}

int clat_path_apply(struct clat_path *path, unsigned actions, const struct clat_config *config,
		    struct keel_buffer *error)
{
	/* Each step starts error with its own description, which a failure completes. */
	static const struct {
		unsigned action;
		int (*run)(struct clat_path *path, const struct clat_config *config, struct keel_buffer *error);
	} steps[] = {
		{ CLAT_CREATE, clat_path_create },     { CLAT_CREATE, clat_path_create_wan },
		{ CLAT_CREATE, clat_path_map },        { CLAT_CREATE, clat_path_add_probe_route },
		{ CLAT_UPDATE, clat_path_set_prefix }, { CLAT_UPDATE, clat_path_set_gateway },
		{ CLAT_ROUTE, clat_path_add_route },
	};

	if (actions & CLAT_DESTROY)
		clat_path_destroy(path);
	for (size_t i = 0; i < KEEL_COUNT(steps); i++) {
		int ret;

		if (!(actions & steps[i].action))
			continue;
		ret = steps[i].run(path, config, error);
		if (ret) {
			clat_path_destroy(path);
			return ret;
		}
		keel_buffer_clear(error);
	}
	return 0;
}
