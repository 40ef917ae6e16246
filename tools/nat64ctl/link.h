/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Network devices of any kind, over a socket from keel_rtnetlink_open(). Functions return 0, or -errno with error. */
#ifndef NAT64CTL_LINK_H
#define NAT64CTL_LINK_H

#include <netinet/in.h>
#include <stdbool.h>

#include "tools/lib/keel/rtnetlink.h"

struct link_state {
	unsigned index;
	unsigned type; /* ARPHRD_* */
	bool up;
	bool running; /* up, with carrier */
	uint32_t carrier_changes;
	unsigned mtu6; /* 0 if IPv6 is disabled */
};

/* An IPv4 address fills the first four bytes of its field. */
struct link_address {
	uint8_t family, length, flags;
	uint8_t scope;    /* when listing: RT_SCOPE_* */
	uint8_t protocol; /* marks the address's origin, as for routes; 0: none */
	unsigned device;
	struct in6_addr local;
};

/* Whether the kernel accepts name for a new device, literally. */
bool link_name_is_valid(const char *name);
int link_get(struct nl_sock *socket, const char *name, struct link_state *state, struct keel_buffer *error);
/* Whether the device has a master or a device on top of it, such as a VLAN. True if that cannot be read. */
bool link_may_be_lower(struct nl_sock *socket, const char *name);
int link_set_up(struct nl_sock *socket, const char *name, unsigned mtu, struct keel_buffer *error);
int link_set_alias(struct nl_sock *socket, const char *name, const char *alias, struct keel_buffer *error);
int link_remove(struct nl_sock *socket, const char *name, struct keel_buffer *error);
/* Keeps a device that is still down from getting an IPv6 address, if the kernel has IPv6. */
void link_disable_link_local(struct nl_sock *socket, const char *name);
/* Creates a veth pair. namespace is a descriptor of the peer's network namespace. */
int link_add_veth(struct nl_sock *socket, const char *name, const char *peer, int namespace, struct keel_buffer *error);
/*
 * Creates a device in namespace that shares the Ethernet device lower: an ipvlan, which also works on Wi-Fi, or a macvlan
 * if that fails, as it does beside other macvlans.
 */
int link_add_child(struct nl_sock *socket, unsigned lower, const char *name, int namespace, struct keel_buffer *error);

int link_address_add(struct nl_sock *socket, const struct link_address *address, struct keel_buffer *error);
int link_address_remove(struct nl_sock *socket, const struct link_address *address, struct keel_buffer *error);
/* Appends a struct link_address to list for each address of the namespace. */
int link_address_list(struct nl_sock *socket, struct keel_buffer *list, struct keel_buffer *error);
/* The IFA_F_* flags of an address of device (0: of any device), or -errno; -ENOENT if there is no such address. */
int link_address_flags(struct nl_sock *socket, unsigned device, int family, const struct in6_addr *address);

#endif
