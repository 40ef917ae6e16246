/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the map records of recoveries, and of the shards that they gave up. */
#ifndef PORCUPINED_CLUSTER_MEMBER_RECOVERY_DISCARD_H
#define PORCUPINED_CLUSTER_MEMBER_RECOVERY_DISCARD_H

#include <stdbool.h>
#include <stdint.h>

struct member;

/* Any thread. Whether the cluster has had a recovery. */
bool member_has_recovery(struct member *member);
/* Any thread. Whether the last recovery of a shard that had the bucket has emptied it. */
bool member_bucket_was_discarded(struct member *member, uint16_t bucket);

#endif
