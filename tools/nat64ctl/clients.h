/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The setting clients: the IPv6 sources that may open sessions from an interface with a default route. */
#ifndef NAT64CTL_CLIENTS_H
#define NAT64CTL_CLIENTS_H

#include "tools/nat64ctl/command.h"

/* text is a list of prefixes, separated by commas. Returns 0, or -EINVAL or -ENOMEM with error. */
int clients_put(struct nl_msg *message, const char *text, struct keel_buffer *error);
void clients_show(struct nlattr **attrs, struct keel_buffer *out);

/* Reports a stateful instance that no interface can use. Returns the number of problems. */
unsigned clients_check(const struct own *instance);

#endif
