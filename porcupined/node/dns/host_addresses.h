/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The addresses of a host apart from DNS: literals, /etc/hosts, and the order in which to try them. */
#ifndef PORCUPINED_NODE_DNS_HOST_ADDRESSES_H
#define PORCUPINED_NODE_DNS_HOST_ADDRESSES_H

#include "porcupined/node/dns/resolver.h"

#define HOST_ADDRESSES_MAX 8

struct host_addresses {
	struct resolver_address family[2][HOST_ADDRESSES_MAX]; /* IPv4, IPv6 */
	size_t n[2];
};

/* Returns false if the text is not an address. */
bool host_addresses_add(struct host_addresses *addresses, const char *text);
/* Adds those that /etc/hosts has for the name. Returns whether it has any. */
bool host_addresses_read(struct host_addresses *addresses, const char *name);
/* Whether this machine has a route to the address; also true if that is unknown. */
bool host_ipv4_has_route(const char *text);
/* The families in turn, the preferred one first (RFC 8305 4). Returns their number. */
size_t host_addresses_sort(const struct host_addresses *addresses, unsigned port,
			   struct resolver_address out[HOST_ADDRESSES_MAX]);
/* Appends the names that /etc/hosts has for the address, each with a NUL. */
void host_names_read(const struct resolver_address *address, struct keel_buffer *names);

#endif
