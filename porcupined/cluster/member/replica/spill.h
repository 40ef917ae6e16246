/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The files in which a member's shards collect large commands. */
#ifndef PORCUPINED_CLUSTER_MEMBER_REPLICA_SPILL_H
#define PORCUPINED_CLUSTER_MEMBER_REPLICA_SPILL_H

#include "porcupined/cluster/shard/shard.h"

/* Its context is a struct member_group. */
extern const struct shard_spill_ops member_spill_ops;

#endif
