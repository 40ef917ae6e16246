// SPDX-License-Identifier: GPL-2.0-or-later
/* The store of a local replica: its files, and whether it serves calls. */
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "porcupined/cluster/member/state.h"
#include "porcupined/store/backup/snapshot.h"
#include "porcupined/store/index/index_check.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/number.h"

/* A shard that is split off continues its parent's command indexes, and has a higher group id. */
#define GROUP_INDEX_BITS 40
#define ABANDON_ELECTIONS 2

static bool index_matches(const char *text, uint64_t index)
{
	uint64_t stored;

	return !keel_number_read(&text, KEEL_DECIMAL, UINT64_MAX, &stored) && stored == index;
}

/* A copy that the journal has adopted replaces the store. One without an offer may be resumed. */
static int incoming_settle(const char *top, const struct member_paths *paths, uint64_t index, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	int err;

	if (access(paths->incoming, F_OK) && errno == ENOENT)
		return 0;
	err = member_file_read(top, paths->index, &text);
	if (!err && text.len && index_matches(keel_buffer_text(&text), index))
		return store_snapshot_adopt(paths->store, paths->incoming, error);
	if (!err && text.len && !strncmp(keel_buffer_text(&text), MEMBER_COPY_SOURCE, strlen(MEMBER_COPY_SOURCE)))
		return 0;
	if (!err || err == -ENOENT)
		err = store_snapshot_discard(paths->incoming);
	if (err)
		keel_buffer_printf(error, "cannot use or remove %s: %s", paths->incoming, strerror(-err));
	return err;
}

static int split_settle(const char *shards, const struct member_paths *paths, struct keel_buffer *error)
{
	int err;

	if (!access(paths->store, F_OK) || errno != ENOENT)
		return 0;
	err = rename(paths->split, paths->store) ? -errno : keel_disk_sync_directory(AT_FDCWD, shards);
	if (err)
		keel_buffer_printf(error, "cannot rename %s: %s", paths->split, strerror(-err));
	return err;
}

static int cluster_writable(struct mail_cluster *cluster)
{
	return KEEL_CONTAINER_OF(cluster, struct member_store, cluster)->writable;
}

uint64_t member_store_base(const struct member *member, uint64_t group)
{
	return member->store_base + ((group - CLUSTER_FIRST_GROUP) << GROUP_INDEX_BITS);
}

bool member_store_exists(const struct member *member, uint64_t group)
{
	struct member_paths paths;

	member_paths_init(&paths, member->options.path, group);
	return member_file_exists(paths.store, "STORE", "");
}

int member_store_open(struct member_group *group, uint64_t index, struct member_store **result,
		      struct keel_buffer *error)
{
	struct member *member = group->member;
	struct member_store *store = malloc(sizeof(*store));
	struct store_config config = member->store_config;
	struct member_paths paths;
	int err;

	if (!store)
		return -ENOMEM;
	*store = (struct member_store){ .replica.group = group->id,
					.cluster = { .lock = member_lock_ask, .writable = cluster_writable },
					.member = member,
					.group = group,
					.base = member_store_base(member, group->id) };
	member_applier_init(store);
	member_paths_init(&paths, member->options.path, group->id);
	member_donors_init(&store->donors, member, group->id);
	config.proposer = &store->proposer;
	config.peers = &store->donors.peers;
	/*
	 * An id is the store's clock and this origin. The clock alone can repeat: a power cut loses the store's tail, the
	 * replica serves before it has replayed that, and the time of day is no help after a clock that was ahead.
	 */
	err = getentropy(&config.origin, sizeof(config.origin)) ? -errno : 0;
	if (!err)
		err = incoming_settle(member->options.path, &paths, index, error);
	if (!err && index == REPLICA_BOOTSTRAP_INDEX)
		err = split_settle(config.split_path, &paths, error);
	if (!err)
		err = store_open(paths.store, &config, error, &store->replica.store);
	if (!err)
		err = store_command_applied(store->replica.store, &store->applier.skip);
	if (err)
		member_store_free(&store);
	else
		store->last = store_range(store->replica.store).last;
	*result = store;
	return err;
}

static void index_damaged(void *arg)
{
	struct member_store *store = arg;

	if (!atomic_exchange(&store->applier.waking, true))
		member_post(store->member, &store->applier.wake);
}

int member_store_attach(struct member_store *store)
{
	member_check_thread(store->member);
	store_index_watch(store->replica.store, index_damaged, store);
	return mail_replicated_new(store->replica.store, store->member->workers, &store->cluster, &store->replica.mail);
}

void member_store_free(struct member_store **at)
{
	struct member_store *store = keel_take(*at);

	if (!store)
		return;
	store_close(&store->replica.store);
	mail_free(&store->replica.mail);
	pthread_mutex_destroy(&store->applier.lock);
	free(store);
}

int member_store_erase(const struct member *member, uint64_t group)
{
	struct member_paths paths;
	char index[PATH_MAX];
	int err;

	member_paths_init(&paths, member->options.path, group);
	err = store_snapshot_discard(paths.incoming);
	unlink(member_path(index, member->options.path, MEMBER_DIRECTORY, paths.index));
	if (!err && group == CLUSTER_FIRST_GROUP)
		return store_erase(paths.store);
	if (!err)
		err = store_snapshot_discard(paths.store);
	return err ? err : keel_disk_sync_directory(AT_FDCWD, member->store_config.split_path);
}

/* A replica that cannot answer soon leaves its calls to the other nodes, if those can take calls. */
static bool store_should_serve(const struct member_group *group)
{
	const struct member *member = group->member;
	const struct cluster_shard *placement = member_placement(member, group->id);
	const struct cluster_replica *listed = placement ? cluster_shard_find_node(placement, member->id) : NULL;
	const struct cluster_row *row = cluster_report_find(&member->report, group->id);

	if (!group->shard || !row)
		return false;
	if (!placement)
		return true;
	/* A sole voter commits without sending a request, so the fence would not stop it. */
	if (placement->count == 1 && listed)
		return !member->peers.count || member->recovery.fence.probed;
	if (group->back_time)
		return false;
	return listed && listed->state != CLUSTER_REPLICA_LEAVING && (row->flags & CLUSTER_ROW_VOTER) &&
	       !(row->flags & (CLUSTER_ROW_EMPTY | CLUSTER_ROW_BEHIND | CLUSTER_ROW_DAMAGED));
}

/* The requests that a slow disk holds get a last chance. Then their callers go elsewhere, or learn nothing. */
static void store_step_back(struct member_group *group)
{
	const struct member *member = group->member;

	if (!group->shard || !group->store || !member_group_steps_back(group))
		group->back_time = 0;
	else if (!group->back_time)
		group->back_time = member->now;
	else if (member->now >= group->back_time + (uint64_t)ABANDON_ELECTIONS * member->options.election_ms)
		shard_abandon(group->shard);
}

void member_stores_review(struct member *member)
{
	member_check_thread(member);
	for (unsigned i = 0; i < member->replicas.count; i++)
		store_step_back(member->replicas.groups[i]);
	/* Sessions can be waiting for the disk even if no replica steps back, as during a node's first copies. */
	mail_router_step_back(member->router, member->progress.disk.slow);
	for (unsigned i = 0; i < member->replicas.count; i++) {
		struct member_group *group = member->replicas.groups[i];
		const struct cluster_row *row = cluster_report_find(&member->report, group->id);
		const bool serving = group->store && store_should_serve(group);
		const bool leads = serving && group->shard && (row->flags & CLUSTER_ROW_LEADER);

		if (serving || (group->store && group->store->waiting))
			group->quiet_time = 0;
		else if (!group->quiet_time)
			group->quiet_time = member->now;
		/* No request comes back to a replica that needs a copy, and its callers can use another. */
		if (group->shard && group->store && !group->store->serving && row && (row->flags & CLUSTER_ROW_EMPTY))
			shard_abandon(group->shard);
		if (!group->store || (serving == group->store->serving && leads == group->store->leads))
			continue;
		member->routes_changed |= serving != group->store->serving;
		pthread_mutex_lock(&member->lock);
		group->store->serving = serving;
		group->store->leads = leads;
		pthread_mutex_unlock(&member->lock);
	}
}
