/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The router's IPv4 rules that the packets of a stateful instance miss: nftables, policy routing and IPsec. */
#ifndef NAT64CTL_CHECK_BYPASS_H
#define NAT64CTL_CHECK_BYPASS_H

#include "tools/nat64ctl/command.h"
#include "tools/nat64ctl/entries.h"

/* Prints each such rule, and returns the number of problems. The instance has hooks; pool4 may be empty. */
unsigned check_bypass(const struct own *instance, const struct entries *pool4, const char *uplink);

#endif
