// SPDX-License-Identifier: GPL-2.0-or-later
/* The store of a recovered shard: the survivor's with the rest of its log, or an empty one. */
#include <inttypes.h>
#include <sys/stat.h>

#include "porcupined/cluster/member/recovery/takeover.h"
#include "porcupined/cluster/member/state.h"
#include "porcupined/cluster/shard/salvage.h"
#include "porcupined/store/replica/refound.h"
#include "tools/lib/keel/disk.h"

static int command_apply(struct store *store, uint64_t index, const void *command, size_t len)
{
	struct keel_completion completion;
	struct store_command_call call = member_completion_call(&completion);
	int err;

	call.index = index;
	err = store_command_apply(store, &call, command, len);
	if (err)
		keel_completion_end(&completion, err);
	return keel_completion_wait(&completion);
}

/* Hands the buckets from 'at' on to the store GROUP.new, whose note names 'founder' as that of member_split_propose(). */
static int split_apply(struct store *store, uint64_t parent, uint16_t at, uint64_t group, uint64_t founder)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer command = { 0 };
	const uint64_t note[] = { htole64(parent), htole64(at), htole64(founder) };
	uint64_t applied;
	int err = store_command_applied(store, &applied);

	if (!err)
		err = store_command_encode_split(store, at, group, note, sizeof(note), &command);
	return err ? err : command_apply(store, applied + 1, command.data, command.len);
}

/* ---- a surviving replica ---- */

struct log_read {
	uint64_t group, index;
	struct keel_buffer command;
	int error;
};

static void log_read(struct member *member, void *arg)
{
	struct log_read *read = arg;

	read->error = shard_log_next(member->journal.journal, read->group, &read->index, &read->command);
}

/* An entry that only this node and the lost leader had may have been acknowledged, so all entries are applied. */
int member_log_apply(const struct member_store *store, uint64_t snapshot_index)
{
	struct log_read read = { .group = store->group->id, .index = snapshot_index };
	int err = 0;

	if (store->applier.skip > store->base + read.index)
		read.index = store->applier.skip - store->base;
	while (!err) {
		err = member_call(store->member, log_read, &read) ? read.error : -ECANCELED;
		if (err == -ENOENT)
			break;
		/* The map decides on splits: a child that came from here would miss its new UIDVALIDITYs. */
		if (err || (read.command.data[read.command.len - 1] & PROPOSAL_SPLIT))
			continue;
		err = command_apply(store->replica.store, store->base + read.index, read.command.data,
				    read.command.len - 1);
		if (err == -EPROTO || err == -EALREADY || store_command_is_refusal(err))
			err = 0;
	}
	keel_buffer_free(&read.command);
	return err == -ENOENT ? store_sync(store->replica.store) : err;
}

/* Applies the splits that the replica has missed. member_splits_adopt() keeps the children that recover here. */
static int store_narrow(const struct member_salvage *salvage, struct store *store)
{
	const struct cluster_map *map = &salvage->map;
	int err = 0;

	while (!err && store_range(store).last > salvage->origin.last) {
		const struct cluster_shard *child = cluster_map_find_bucket(map, store_range(store).last);
		const struct cluster_replica *own = cluster_shard_find_node(child, salvage->group->member->id);
		struct cluster_origin origin;
		const bool recovers_here = own && cluster_origin_find(map, child->group, own->id, &origin) &&
					   !origin.empty && child->last == store_range(store).last;

		err = split_apply(store, salvage->group->id, child->first, child->group, recovers_here ? own->id : 0);
	}
	return err;
}

static int survivor_prepare(struct member_salvage *salvage, const struct member_paths *paths)
{
	KEEL_CLEANUP(member_store_free) struct member_store *store = NULL;
	int err = member_store_open(salvage->group, salvage->index, &store, &salvage->error);

	if (!err)
		err = member_log_apply(store, salvage->index);
	member_store_free(&store);
	if (err)
		return err;
	if (member_takeover_is_recorded(&salvage->map, &salvage->origin))
		return store_refound(paths->store, STORE_REFOUND_RAISE, &salvage->error);
	return store_refound(paths->store, STORE_REFOUND_RENEW, &salvage->error);
}

/* ---- an empty shard ---- */

/* A store begins with all buckets, and only a split gives one that begins later. */
static int upper_part_take(struct member_salvage *salvage, const char *scratch, const char *whole, const char *to)
{
	KEEL_CLEANUP(store_close) struct store *store = NULL;
	struct store_config config = salvage->group->member->store_config;
	struct store_proposer proposer = { 0 }; /* only a replica takes commands; this one proposes none */
	const uint64_t group = salvage->group->id;
	char child[PATH_MAX], name[32];
	int err;

	config.proposer = &proposer;
	config.split_path = scratch;
	err = store_open(whole, &config, &salvage->error, &store);
	if (!err)
		err = split_apply(store, 0, salvage->origin.first, group, 0);
	store_close(&store);
	if (err)
		return err;
	snprintf(name, sizeof(name), "%016" PRIx64 ".new", group);
	if (rename(member_path(child, scratch, name, ""), to))
		return -errno;
	return keel_disk_sync_directory(AT_FDCWD, salvage->group->member->store_config.split_path);
}

static int empty_prepare(struct member_salvage *salvage, const struct member_paths *paths)
{
	const struct member *member = salvage->group->member;
	char scratch[PATH_MAX], whole[PATH_MAX], name[40];
	struct store_id uuid;
	int err;

	if (!cluster_origin_uuid(&salvage->map, uuid.octet))
		return -EBADMSG;
	err = member_store_erase(member, salvage->group->id);
	if (!err && !salvage->origin.first) {
		err = store_create(paths->store, &uuid);
	} else if (!err) {
		snprintf(name, sizeof(name), "empty.%016" PRIx64, salvage->group->id);
		err = keel_disk_remove(member_path(scratch, member->options.path, MEMBER_DIRECTORY, name));
		if (!err && mkdir(scratch, 0700))
			err = -errno;
		if (!err)
			err = store_create(member_path(whole, scratch, "whole", ""), &uuid);
		if (!err)
			err = upper_part_take(salvage, scratch, whole, paths->store);
		if (!err)
			err = keel_disk_remove(scratch);
	}
	return err ? err : store_refound(paths->store, STORE_REFOUND_RENEW, &salvage->error);
}

/* The rest of an empty store must not pass for the store of a salvaged shard, so it goes to no group's name. */
static int empty_narrow(const struct member_salvage *salvage, struct store *store)
{
	const uint64_t unused = UINT64_MAX - salvage->group->id;
	struct member_paths paths;
	int err;

	if (store_range(store).last == salvage->origin.last)
		return 0;
	member_paths_init(&paths, salvage->group->member->options.path, unused);
	err = split_apply(store, salvage->group->id, salvage->origin.last + 1, unused, 0);
	return err ? err : keel_disk_remove(paths.split);
}

int member_salvage_run(struct member_salvage *salvage)
{
	KEEL_CLEANUP(member_store_free) struct member_store *store = NULL;
	const bool empty = salvage->origin.empty;
	struct member_paths paths;
	uint64_t applied;
	int err;

	member_paths_init(&paths, salvage->group->member->options.path, salvage->group->id);
	if (empty)
		err = empty_prepare(salvage, &paths);
	else
		err = survivor_prepare(salvage, &paths);
	if (!err)
		err = member_store_open(salvage->group, 0, &store, &salvage->error);
	if (!err && empty)
		err = empty_narrow(salvage, store->replica.store);
	else if (!err)
		err = store_narrow(salvage, store->replica.store);
	if (!err)
		err = store_command_applied(store->replica.store, &applied);
	if (err)
		return err;
	/* The new log begins after every command that the store has passed. */
	if (applied > store->base + salvage->index)
		salvage->index = applied - store->base;
	salvage->index += REPLICA_BOOTSTRAP_INDEX + 1;
	return store_sync(store->replica.store);
}
