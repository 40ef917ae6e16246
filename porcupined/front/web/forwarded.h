/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The field X-Forwarded-For, to which each HTTP proxy appends the address of its client. No I/O. */
#ifndef PORCUPINED_FRONT_WEB_FORWARDED_H
#define PORCUPINED_FRONT_WEB_FORWARDED_H

#include "tools/lib/keel/networks.h"

/*
 * Follows the field's list from its end for as long as *client is one of the proxies. The rest is the client's own
 * claim. Returns true if the list is used up, so that an earlier line of the field continues it.
 */
bool forwarded_follow(const char *list, const struct keel_networks *proxies, struct in6_addr *client);

#endif
