/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An entry of restore.extensions with --on-failure drop that cannot be installed gets a stand-in: an extension with the
 * entry's match, priority and owner that drops every packet. Entries are requests with their "line" and "file".
 */
#ifndef SPINED_STAND_IN_H
#define SPINED_STAND_IN_H

#include "daemons/spined/kernel.h"

/* Whether the packets of @entry must be dropped if it fails. */
bool stand_in_is_wanted(const json_t *entry);

/* Returns a new request that installs the stand-in of a failed entry; NULL if the entry needs none, or has it. */
json_t *stand_in_request(struct keel_netlink *kernel, const json_t *entries, const json_t *entry);

/* Removes the stand-ins, except those of the @entries that have a "failure". */
void stand_in_prune(struct keel_netlink *kernel, const json_t *entries);

#endif
