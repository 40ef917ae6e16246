/* SPDX-License-Identifier: GPL-2.0-only */
/* Fail-over through netlink: session table objects as struct osnc_nat64_sync_record, in both directions. */
#ifndef OSNC_NAT64_SYNC_H
#define OSNC_NAT64_SYNC_H

#include <net/genetlink.h>

#include "kmod/nat64/namespace.h"

/* Whether the peer can use this object. BIB entries travel with their sessions; the FTP ALG's expectations do not. */
static inline bool nat64_sync_carries(const struct nat64_event *event)
{
	return event->type == NAT64_EVENT_BLOCK ||
	       (event->type == NAT64_EVENT_SESSION && (event->l4 != NAT64_L4_TCP || event->remote_port));
}

void nat64_sync_encode(const struct nat64_event *event, struct osnc_nat64_sync_record *record);

/* Makes the listeners of the group "sync" see ENOBUFS, after which they resynchronize in bulk. */
void nat64_sync_report_loss(struct nat64_net *nn);

/* OSNC_NAT64_CMD_SYNC_GET, and OSNC_NAT64_CMD_SYNC_APPLY, which requires nn->lock. */
int nat64_sync_dump(struct sk_buff *message, struct netlink_callback *cb);
int nat64_sync_apply(struct nat64_net *nn, struct genl_info *info);

#endif
