/* SPDX-License-Identifier: GPL-2.0-only */
/* Whose a map is, and who else may use it. It is the owner's whose extension brought it, for as long as any installed extension uses it. */
#ifndef OSNC_SPINE_SHARE_H
#define OSNC_SPINE_SHARE_H

#include <net/netlink.h>

#include "kmod/spine/extension.h"

extern const struct nla_policy spine_share_policy[OSNC_SPINE_SHARE_MAX + 1];

/* Takes in OSNC_SPINE_ATTR_SHARES (NULL: none), once @extension has all its handlers. 0, or an error with its words. */
int spine_share_read(struct spine_extension *extension, const struct nlattr *all, struct netlink_ext_ack *extack);

/*
 * Notes whose each map of @extension is, before it is installed; with spine_lock held. false: one is another owner's, and either no extension of his shares
 * it with this one's owner, or this one would share it in its turn.
 */
bool spine_share_admit(struct spine_extension *extension);

/* Writes OSNC_SPINE_ATTR_SHARES. 0 or -EMSGSIZE. */
int spine_share_put(struct sk_buff *message, const struct spine_extension *extension);

#endif
