/* SPDX-License-Identifier: GPL-2.0-only */
/* What a stateful instance gets unless it is configured otherwise: transit mode, a private pool4, address-per-host. */
#ifndef OSNC_NAT64_IMPLICIT_H
#define OSNC_NAT64_IMPLICIT_H

#include "kmod/nat64/draft.h"

/* Gives transit and address-per-host their values, unless the administrator has set them. */
void nat64_implicit_resolve(struct net *net, struct nat64_draft_entry *entry);

/* Whether the rules must leave or resume transit mode, because the router has got or lost an address of their pool4. */
bool nat64_implicit_is_outdated(struct net *net, const struct nat64_rules *rules);

/* Whether a resolved entry begins to bypass the IPv4 rules, although the administrator has not set transit=0. */
bool nat64_implicit_leaves_transit(const struct nat64_draft_entry *entry);
/* Warns of each such entry of a committed draft. */
void nat64_implicit_log(const struct nat64_draft *draft);

/*
 * The implicit pool4 of a resolved entry, which keeps it while no other entry of the draft has those addresses. The
 * result is empty if the entry needs none or none is free, and NULL without memory.
 */
struct nat64_pool4 *nat64_implicit_pool4(const struct nat64_draft *draft, struct nat64_draft_entry *entry);

#endif
