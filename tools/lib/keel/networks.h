/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A list of IPv4 and IPv6 networks from the settings. IPv4 addresses are held in their IPv4-mapped form. */
#ifndef KEEL_NETWORKS_H
#define KEEL_NETWORKS_H

#include <netinet/in.h>
#include <stdbool.h>

#include "tools/lib/keel/buffer.h"

struct keel_networks {
	struct keel_network *list;
	size_t n;
};

/*
 * Parses ADDRESS or ADDRESS/LENGTH, with optional brackets around an IPv6 address. 'texts' is NULL or NULL-terminated.
 * Returns 0, -ENOMEM, or -EINVAL with a message that names the setting. 'error' may be NULL.
 */
int keel_networks_parse(char *const *texts, struct keel_networks *out, const char *setting, struct keel_buffer *error);
/* Only validates. */
int keel_networks_check(char *const *texts, const char *setting, struct keel_buffer *error);
void keel_networks_free(struct keel_networks *networks);
/* An IPv6 network contains no IPv4 address, and no network contains "::", which stands for a Unix socket. */
bool keel_networks_contain(const struct keel_networks *networks, const struct in6_addr *address);
/* The address of a socket in the form that keel_networks_contain() takes. */
struct in6_addr keel_networks_address(const struct sockaddr *address);
/* The same for a numeric address, which may have a zone; "::" if it is none. */
struct in6_addr keel_networks_address_parse(const char *text);
/* Validates a list of NAT64 prefixes, as keel_networks_check() does. */
int keel_networks_check_nat64(char *const *texts, const char *setting, struct keel_buffer *error);
/*
 * The client that limits count for an address: an IPv4 address, also if 64:ff9b::/96 or one of the NAT64 prefixes embeds
 * it (RFC 6052 2.2), or else the IPv6 /64. 'nat64' may be NULL. A client maps to itself.
 */
struct in6_addr keel_networks_client(const struct in6_addr *address, const struct keel_networks *nat64);

#endif
