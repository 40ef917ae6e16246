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

/* Whether the kernel accepts name for a new device, literally. */
bool link_name_is_valid(const char *name);
int link_get(struct nl_sock *socket, const char *name, struct link_state *state, struct keel_buffer *error);
int link_set_up(struct nl_sock *socket, const char *name, unsigned mtu, struct keel_buffer *error);
int link_remove(struct nl_sock *socket, const char *name, struct keel_buffer *error);

#endif
