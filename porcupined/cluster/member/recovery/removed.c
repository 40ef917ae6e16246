// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A removed node may have the only copy of acknowledged mail. The newest of it can be in the journal alone, and the
 * node's replicas never run again, so a backup has to apply the journal itself.
 */
#include "porcupined/cluster/member/recovery/removed.h"

#include "porcupined/cluster/member/state.h"

#define MARKS_MAX 8

static pthread_mutex_t stores_lock = PTHREAD_MUTEX_INITIALIZER;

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

static void replica_collect(struct member_removed *removed, struct member_group *group)
{
	const struct member *member = group->member;
	const struct journal *journal = member->journal.journal;
	const struct cluster_shard *placement = member_group_placement(group);
	struct member_removed_replica replica = {
		.key = { .group = group->id, .replica = group->replica, .last = CLUSTER_BUCKETS - 1 },
		.store = group->store,
		.snapshot_index = shard_snapshot_index(journal, group->id),
		.progress = shard_progress(journal, group->id),
	};

	/* A replica that rejoins has a store, although the journal lacks it. */
	if (!replica.snapshot_index && (group->tiebreaker || !member_store_exists(member, group->id)))
		return;
	if (group->store) {
		group->store->refs++;
		replica.key.first = store_range(group->store->replica.store).first;
		replica.key.last = store_range(group->store->replica.store).last;
	} else if (placement) {
		replica.key.first = placement->first;
		replica.key.last = placement->last;
	}
	replica.is_incomplete = !group->store && !group->tiebreaker;
	/* No task starts on a removed node, but an earlier one may still use the files. */
	if (replica.is_incomplete && group->phase != GROUP_BUSY && !group->tasks && !member->rejoin.tasks)
		replica.closed = group;
	removed->replicas[removed->replica_count++] = replica;
}

static void replicas_collect(struct member *member, void *arg)
{
	struct member_removed *removed = arg;

	keel_assert(member->removed);
	member_groups_stop(member);
	removed->replicas = calloc(member->replicas.count + 1, sizeof(*removed->replicas));
	for (unsigned i = 0; removed->replicas && i < member->replicas.count; i++)
		if (member->replicas.groups[i]->id != CLUSTER_ROOT_GROUP)
			replica_collect(removed, member->replicas.groups[i]);
}

/* A node does not open a store whose journal is damaged, or that is older than its journal. Its mail is still readable. */
static void closed_store_open(struct member_removed_replica *replica)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const int err = member_store_open(replica->closed, replica->snapshot_index, &replica->store, &error);

	if (err)
		keel_log(KEEL_LOG_ERROR, "cluster: cannot open a replica that may have mail which its shard lacks",
			 "group", KEEL_N(replica->key.group), "error",
			 error.len ? keel_buffer_text(&error) : strerror(-err), NULL);
}

static int store_examine(struct member_removed *removed, struct member_removed_replica *replica)
{
	struct store *store = replica->store->replica.store;
	int err = replica->closed ? 0 : store_barrier(store);

	if (!err)
		err = store_command_applied(store, &replica->applied);
	if (err)
		return err;
	/* The journal is lost, or continues a copy that was about to replace this store. */
	replica->is_incomplete = !replica->snapshot_index || replica->applied < replica->progress;
	removed->stores[removed->count++] = store;
	return 0;
}

int member_removed_init(struct member_removed *removed, struct member *member)
{
	int err = 0;

	*removed = (struct member_removed){ .member = member };
	pthread_mutex_lock(&stores_lock);
	if (!member_call(member, replicas_collect, removed))
		return -ECANCELED;
	removed->stores = (struct store **)calloc(removed->replica_count + 1, sizeof(struct store *));
	if (!removed->replicas || !removed->stores)
		return -ENOMEM;
	for (size_t i = 0; !err && i < removed->replica_count; i++) {
		if (removed->replicas[i].closed)
			closed_store_open(&removed->replicas[i]);
		if (removed->replicas[i].store)
			err = store_examine(removed, &removed->replicas[i]);
		removed->incomplete += removed->replicas[i].is_incomplete;
	}
	return err;
}

void member_removed_exit(struct member_removed *removed)
{
	if (!removed->member)
		return;
	for (size_t i = 0; i < removed->replica_count; i++) {
		struct member_removed_replica *replica = &removed->replicas[i];

		if (replica->closed)
			member_store_free(&replica->store);
		else if (replica->store)
			member_replica_put(removed->member, &replica->store->replica);
	}
	free(removed->replicas);
	free((void *)removed->stores);
	pthread_mutex_unlock(&stores_lock);
}

int member_removed_complete(struct member_removed *removed, struct keel_buffer *error)
{
	int err = 0;

	for (size_t i = 0; !err && i < removed->replica_count; i++) {
		const struct member_removed_replica *replica = &removed->replicas[i];

		if (replica->store && !replica->is_incomplete)
			err = member_log_apply(replica->store, replica->snapshot_index);
	}
	if (err)
		keel_buffer_printf(error, "cannot apply the journal in %s: %s", removed->member->options.path,
				   strerror(-err));
	return err;
}

json_t *member_removed_backups(const struct member *member)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	json_t *backups = NULL;

	if (!member_file_read(member->options.path, MEMBER_SAVED, &text) && text.len)
		backups = json_loadb((const char *)text.data, text.len, 0, NULL);
	return backups ?: json_object();
}

int member_removed_record(struct member_removed *removed, const char *path, uint64_t mark, struct keel_buffer *error)
{
	const char *top = removed->member->options.path;
	json_auto_t *earlier = member_removed_backups(removed->member);
	json_auto_t *backups = json_pack("{s:s, s:[I]}", "path", path, "marks", (json_int_t)mark);
	json_t *marks = json_object_get(backups, "marks");
	KEEL_AUTO_FREE char *text = NULL;
	int err;

	json_array_extend(marks, json_object_get(earlier, "marks"));
	json_array_remove(marks, MARKS_MAX);
	text = json_dumps(backups, JSON_COMPACT);
	err = text ? member_file_write(top, MEMBER_DIRECTORY, MEMBER_SAVED, text, strlen(text)) : -ENOMEM;
	if (err)
		keel_buffer_printf(error, "cannot write %s/" MEMBER_DIRECTORY "/" MEMBER_SAVED ": %s", top,
				   strerror(-err));
	return err;
}
