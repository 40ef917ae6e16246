/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Before a replica copies a whole store, it looks for the missing entries in the journals of the other members. */
#ifndef PORCUPINED_CLUSTER_MEMBER_COPY_BACKFILL_H
#define PORCUPINED_CLUSTER_MEMBER_COPY_BACKFILL_H

#include <stdbool.h>
#include <stdint.h>

struct member_group;

/*
 * On the member's thread, after fetch(). Returns true if a backfill has begun. It then either ends the fetch, or
 * requests the copy again if no member has the entries.
 */
bool member_backfill_start(struct member_group *group, uint64_t leader);

#endif
