// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A node that a forced recovery has removed may have the only copy of acknowledged mail. The newest of it can be in the
 * journal alone, and the node's replicas never run again, so a backup has to apply the journal itself.
 */
#include "porcupined/cluster/member/recovery/removed.h"

#include "porcupined/cluster/member/state.h"

struct removed_replica {
	struct member_store *store; /* with a reference */
	uint64_t snapshot_index;
	uint64_t progress; /* the journal has dropped the commands that a store below this lacks */
};

static void removal_get(struct member *member, void *removed)
{
	*(bool *)removed = member->removed;
}

bool member_is_removed(struct member *member)
{
	bool removed = false;

	member_call(member, removal_get, &removed);
	return removed;
}

static void replicas_collect(struct member *member, void *arg)
{
	const struct journal *journal = member->journal.journal;
	struct member_removed *removed = arg;

	keel_assert(member->removed);
	member_groups_stop(member);
	removed->replicas = calloc(member->replicas.count + 1, sizeof(*removed->replicas));
	for (unsigned i = 0; removed->replicas && i < member->replicas.count; i++) {
		struct member_group *group = member->replicas.groups[i];
		const uint64_t index = shard_snapshot_index(journal, group->id);

		if (!group->store) {
			removed->incomplete += member_group_needs_store(group) && index;
			continue;
		}
		group->store->refs++;
		removed->replicas[removed->count++] = (struct removed_replica){
			.store = group->store, .snapshot_index = index, .progress = shard_progress(journal, group->id)
		};
	}
}

static int replica_complete(struct member_removed *removed, const struct removed_replica *replica)
{
	uint64_t applied;
	const int err = store_command_applied(replica->store->replica.store, &applied);

	if (err)
		return err;
	/* A copy was about to replace this store, and the journal continues that copy. */
	if (applied < replica->progress) {
		removed->incomplete++;
		return 0;
	}
	return member_log_apply(replica->store, replica->snapshot_index);
}

int member_removed_init(struct member_removed *removed, struct member *member, struct keel_buffer *error)
{
	int err = 0;

	*removed = (struct member_removed){ .member = member };
	if (!member_call(member, replicas_collect, removed))
		return -ECANCELED;
	removed->stores = (struct store **)calloc(removed->count + 1, sizeof(struct store *));
	if (!removed->replicas || !removed->stores)
		return -ENOMEM;
	for (size_t i = 0; !err && i < removed->count; i++) {
		removed->stores[i] = removed->replicas[i].store->replica.store;
		err = replica_complete(removed, &removed->replicas[i]);
	}
	if (err)
		keel_buffer_printf(error, "cannot apply the journal in %s: %s", member->options.path, strerror(-err));
	return err;
}

void member_removed_exit(struct member_removed *removed)
{
	for (size_t i = 0; i < removed->count; i++)
		member_replica_put(removed->member, &removed->replicas[i].store->replica);
	free(removed->replicas);
	free((void *)removed->stores);
}
