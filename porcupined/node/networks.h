/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A list of IPv4 and IPv6 networks from the settings. IPv4 addresses are held in their IPv4-mapped form. */
#ifndef PORCUPINED_NODE_NETWORKS_H
#define PORCUPINED_NODE_NETWORKS_H

#include <netinet/in.h>
#include <stdbool.h>

#include "tools/lib/keel/buffer.h"

struct networks {
	struct network *list;
	size_t n;
};

/*
 * Parses ADDRESS or ADDRESS/LENGTH, with optional brackets around an IPv6 address. 'texts' is NULL or NULL-terminated.
 * Returns 0, -ENOMEM, or -EINVAL with a message that names the setting. 'error' may be NULL.
 */
int networks_parse(char *const *texts, struct networks *out, const char *setting, struct keel_buffer *error);
/* Only validates. */
int networks_check(char *const *texts, const char *setting, struct keel_buffer *error);
void networks_free(struct networks *networks);
/* An IPv6 network contains no IPv4 address, and no network contains "::", which stands for a Unix socket. */
bool networks_contain(const struct networks *networks, const struct in6_addr *address);
/* The address of a socket in the form that networks_contain() takes. */
struct in6_addr networks_address(const struct sockaddr *address);

#endif
