/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares the files of radvd, Unbound and dnsmasq with the instances, and with each other. */
#ifndef NAT64CTL_CHECK_NETWORK_H
#define NAT64CTL_CHECK_NETWORK_H

#include "tools/nat64ctl/command.h"

/* Prints a note for each misfit, if an instance is stateful. Files that cannot be read are passed over. */
void check_network(const struct own *instances, size_t count);

#endif
