/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The CLAT's data path: a stateless instance in a private network namespace, between a veth pair to the host and a
 * device on the uplink. Only this process refers to the namespace, so the kernel removes everything when it ends.
 *
 * Functions return 0, or -errno with error.
 */
#ifndef NAT64CTL_CLAT_PATH_H
#define NAT64CTL_CLAT_PATH_H

#include "tools/nat64ctl/clat/core/clat.h"
#include "tools/nat64ctl/command.h"

struct clat_path {
	const char *uplink;
	int namespace;                    /* descriptor */
	int events[2];                    /* readable after a change on the host, and in the namespace */
	struct nl_sock *host, *inner;     /* rtnetlink */
	struct keel_netlink translator;   /* in the namespace */
	char device[IF_NAMESIZE];         /* the host's IPv4 device; empty while there is none */
	unsigned device_index, wan_index; /* of that device, and of the namespace's IPv6 device */
	struct in_addr address4;
	bool routed;     /* the host forwards the IPv6 packets: it shares its address, or the uplink is not Ethernet */
	int sharing;     /* the socket that owns the masquerading rule, or -1 */
	bool has_route;  /* an IPv4 default route was added to the device, */
	uint32_t metric; /* with this metric */
};

/* clat_namespace.c. Init creates the namespace and drops CAP_SYS_ADMIN. Call exit even if init fails. */
int clat_path_init(struct clat_path *path, const char *uplink, struct keel_buffer *error);
void clat_path_exit(struct clat_path *path);
/* Discards the pending events. */
void clat_path_drain(const struct clat_path *path);

/* clat_defrag.c. Has the current namespace reassemble fragments. Returns 0 or -errno. */
int clat_defrag_enable(void);

/* share.c. Chooses an address for the CLAT and has the host masquerade it until path->sharing is closed. */
int clat_share_start(struct clat_path *path, struct in6_addr *address, struct keel_buffer *error);

/* clat_path.c. Performs the actions of clat_machine_step(). After a failure, the devices are removed. */
int clat_path_apply(struct clat_path *path, unsigned actions, const struct clat_config *config,
		    struct keel_buffer *error);

/* clat_observe.c. Fills link, mtu and all about IPv4 routes. *attachment changes whenever the carrier does. */
int clat_observe_uplink(const struct clat_path *path, struct clat_observation *seen, uint64_t *attachment,
			struct keel_buffer *error);
/* Fills the rest, for seen->prefix and the CLAT's address. */
void clat_observe_path(const struct clat_path *path, const struct in6_addr *address, struct clat_observation *seen);
/* Whether the host has this address as a /128, as DHCPv6 assigns it. */
bool clat_observe_single_address(const struct in6_addr *address);
bool clat_observe_forwarding(void);

#define CLAT_PROBE_ADDRESS4 0xc00000aa /* 192.0.0.170, which no host has (RFC 7050) */
#define CLAT_INSTANCE "clat"
#define CLAT_LAN "lan" /* the namespace's devices */
#define CLAT_WAN "wan"

#endif
