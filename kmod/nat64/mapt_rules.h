/* SPDX-License-Identifier: GPL-2.0-only */
/* The MAP-T rules of instances. Functions that take the namespace require its lock. */
#ifndef OSNC_NAT64_MAPT_RULES_H
#define OSNC_NAT64_MAPT_RULES_H

#include <net/genetlink.h>

#include "kmod/nat64/core/mapt.h"
#include "kmod/nat64/draft.h"

/* Immutable and never empty; an instance without MAP rules has NULL. */
struct nat64_mapt_rules {
	refcount_t users;
	struct nat64_mapt *table; /* in the same allocation */
};

/* Both accept NULL. */
struct nat64_mapt_rules *nat64_mapt_rules_get(struct nat64_mapt_rules *mapt);
void nat64_mapt_rules_put(struct nat64_mapt_rules *mapt);

/* Each changes a draft's instance, and returns 0 or -errno with extack. Removing NULL removes all rules. */
int nat64_mapt_rules_add(struct nat64_draft_entry *entry, const struct nat64_mapt_rule *rule,
			 struct netlink_ext_ack *extack);
int nat64_mapt_rules_remove(struct nat64_draft_entry *entry, const struct nat64_mapt_rule *rule,
			    struct netlink_ext_ack *extack);

/* Completes newly built rules with mapt, which may be NULL. Returns 0, or -errno with extack. */
int nat64_mapt_rules_attach(struct nat64_net *nn, struct nat64_rules *rules, struct nat64_mapt_rules *mapt,
			    struct netlink_ext_ack *extack);
/* Add a border relay's IPv4 prefixes to the hooks' filter. */
void nat64_mapt_rules_plan(const struct nat64_mapt *table, struct nat64_filter_plan *plan4);
void nat64_mapt_rules_fill(const struct nat64_mapt *table, struct nat64_filter *filter4);
/* Follows a commit: fragments expire while a MAP-T instance exists. Afterwards, nn->mapt_active says whether one does. */
void nat64_mapt_rules_commit(struct nat64_net *nn, const struct nat64_snapshot *snapshot);

/* mapt_netlink.c: the commands MAP_ADD, MAP_REMOVE and MAP_GET. */
int nat64_mapt_netlink_add(struct nat64_net *nn, struct nat64_draft *draft, const char *name, struct genl_info *info);
int nat64_mapt_netlink_remove(struct nat64_net *nn, struct nat64_draft *draft, const char *name,
			      struct genl_info *info);
int nat64_mapt_netlink_lookup(struct nat64_net *nn, struct genl_info *info);
int nat64_mapt_netlink_dump(struct sk_buff *message, struct netlink_callback *cb);

#endif
