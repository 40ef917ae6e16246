/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The daemon's part of a router extension: it keeps the extension's tables like the kernel's own, as long as it lives. Without it the extension leaves all
 * packets to the host after some seconds.
 */
#ifndef SPINED_ROUTER_H
#define SPINED_ROUTER_H

#include <event2/event.h>
#include <stddef.h>

#include "daemons/spined/route/host.h"
#include "tools/lib/keel/buffer.h"

struct router_service;

/*
 * data, blocks: descriptors of the extension's maps (bpf/include/router.h), which stay the caller's. device: the one whose packets it sees, not the one of kind
 * spine; port: what it may send to; yield: see router_set_yield(). 0 or -errno with error.
 */
int router_start(struct event_base *base, int data, int blocks, uint32_t device, const struct route_port *port,
		 size_t ports, struct route_yield yield, struct router_service **out, struct keel_buffer *error);
/* Changes which families and ports are left to the host, and which features spine.ko looks for. */
void router_set_yield(struct router_service *router, struct route_yield yield);
/* See route_host_obstacle(). */
const char *router_obstacle(const struct router_service *router, uint32_t family);
/* From now on all packets are the host's. Also for NULL. */
void router_stop(struct router_service **router);

#endif
