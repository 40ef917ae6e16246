/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The mail of a node that is no longer a member. All calls block, on any thread but the member's. */
#ifndef PORCUPINED_CLUSTER_MEMBER_RECOVERY_REMOVED_H
#define PORCUPINED_CLUSTER_MEMBER_RECOVERY_REMOVED_H

#include "porcupined/cluster/member/member.h"
#include "porcupined/cluster/member/recovery/history.h"

struct member_removed_replica {
	struct member_history_key key;
	struct member_store *store;  /* NULL if it does not open, and on a tiebreaker */
	struct member_group *closed; /* private: the group, if its store is opened here instead of referenced */
	uint64_t snapshot_index;
	uint64_t applied;   /* the store's progress */
	uint64_t progress;  /* the journal has dropped the commands that a store below this lacks */
	bool is_incomplete; /* its store does not open, or its journal does not continue the store */
};

struct member_removed {
	struct member_removed_replica *replicas;
	size_t replica_count;
	struct store **stores; /* open; their ranges may overlap, and need not cover all buckets */
	size_t count;
	unsigned incomplete;   /* replicas */
	struct member *member; /* private */
};

bool member_is_removed(struct member *member);
/*
 * Provides the replicas of a removed node, to one caller at a time. Returns 0 or -errno; member_removed_exit() must
 * follow in both cases. It accepts a zeroed value.
 */
int member_removed_init(struct member_removed *removed, struct member *member);
void member_removed_exit(struct member_removed *removed);
/* Applies the rest of the journal to the stores. Returns 0, or -errno with a message. */
int member_removed_complete(struct member_removed *removed, struct keel_buffer *error);
/* Records a backup of the completed stores, so that the site recognizes its restore. Returns 0, or -errno with a message. */
int member_removed_record(struct member_removed *removed, const char *path, uint64_t mark, struct keel_buffer *error);
/* Returns {"path": that of the last such backup, "marks": those of all}, or an empty object. */
json_t *member_removed_backups(const struct member *member);

#endif
