// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Splits. The command's note is the parent's group, the first bucket of the new shard, and the ids of its founders, as
 * 64-bit integers. Every founder gets the same state from its own store, so the new group needs no copy.
 */
#include <dirent.h>
#include <inttypes.h>

#include "porcupined/cluster/member/state.h"
#include "porcupined/store/backup/snapshot.h"
#include "tools/lib/keel/cursor.h"
#include "tools/lib/keel/number.h"

#define FOUNDING_TERM 1
#define PREPARE_RETRY_MS 2000
#define CAMPAIGN_ELECTIONS 3 /* timeouts, from the split on */

struct split_note {
	uint64_t parent, at;
	struct replica_configuration founders;
	uint64_t own; /* this node's id among them, or 0 */
};

/* ---- Preparing ---- */

struct prepare_task {
	struct member_task task;
	struct member_group *group;
	uint64_t child;
	uint16_t at;
	uint64_t shortage;
	int error;
};

/* The placement of a running group whose store has still to split, or NULL. */
static const struct cluster_shard *split_pending(const struct member_group *group)
{
	const struct cluster_shard *placement = group->shard && group->store ? member_group_placement(group) : NULL;

	if (!placement || !placement->split_group)
		return NULL;
	return store_range(group->store->replica.store).last >= placement->split_at ? placement : NULL;
}

bool member_split_is_prepared(const struct member_group *group)
{
	const struct cluster_shard *placement = split_pending(group);

	if (!placement)
		return false;
	/* A splitting shard is not repaired, so a failed preparation must not hold it up. */
	return group->store->unprepared == placement->split_group ||
	       store_split_is_prepared(group->store->replica.store);
}

bool member_splits_lack_space(const struct member *member)
{
	for (unsigned i = 0; i < member->replicas.count; i++) {
		const struct member_group *group = member->replicas.groups[i];

		if (group->store && group->store->retry_time && split_pending(group))
			return true;
	}
	return false;
}

static void prepare_run(struct member_task *task)
{
	struct prepare_task *work = KEEL_CONTAINER_OF(task, struct prepare_task, task);
	struct store *store = work->group->store->replica.store;

	work->error = store_split_prepare(store, work->at, work->child, &work->group->cancelled);
	work->shortage = store_split_shortage(store);
}

static void prepare_done(struct member_task *task)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 60 };
	KEEL_AUTO_FREE struct prepare_task *work = KEEL_CONTAINER_OF(task, struct prepare_task, task);
	struct member_group *group = work->group;

	keel_assert(group->tasks && task->member->replicas.preparing);
	group->tasks--;
	task->member->replicas.preparing = false;
	task->member->tick_time = 0;
	group->store->retry_time = 0;
	/* The command would fail likewise and stop the node, and the shard's other nodes are often as full. */
	if (work->error == -ENOSPC) {
		group->store->retry_time = task->member->now + PREPARE_RETRY_MS;
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cluster: a split waits for free disk space", "group",
				 KEEL_N(group->id), "missing-bytes", KEEL_N(work->shortage), NULL);
		return;
	}
	if (work->error)
		group->store->unprepared = work->child;
	if (work->error && work->error != -ECANCELED && work->error != -EREMOTE)
		keel_log(KEEL_LOG_WARNING, "cluster: cannot prepare a split; the shard will pause for it", "group",
			 KEEL_N(group->id), "error", strerror(-work->error), NULL);
}

/* One at a time, which leaves the other CPUs to the clients. All nodes start with the lowest group. */
static void prepare_start(struct member_group *group)
{
	const struct cluster_shard *placement = split_pending(group);
	struct member *member = group->member;
	struct prepare_task *work;

	if (!placement || member->replicas.preparing || member_split_is_prepared(group))
		return;
	if (member->now < group->store->retry_time)
		return;
	work = malloc(sizeof(*work));
	if (!work)
		return;
	*work = (struct prepare_task){ .task = { .run = prepare_run, .done = prepare_done },
				       .group = group,
				       .child = placement->split_group,
				       .at = placement->split_at };
	member->replicas.preparing = member_task_start(member, &work->task, "shard-prepare");
	if (member->replicas.preparing)
		group->tasks++;
	else
		free(work);
}

/* The new shard's accounts wait for its first leader. The request is repeated, since the others may start later. */
static void campaign_repeat(struct member_group *group)
{
	struct replica_status status;

	if (!group->campaign_end || !group->shard)
		return;
	shard_status(group->shard, &status);
	if (status.term > FOUNDING_TERM || group->member->now >= group->campaign_end) {
		group->campaign_end = 0;
		return;
	}
	shard_campaign(group->shard);
	group->dirty = true;
}

void member_split_tick(struct member_group *group)
{
	member_check_thread(group->member);
	prepare_start(group);
	campaign_repeat(group);
}

/* ---- Proposing ---- */

/* A replica that serves no clients may take its time later. */
static bool replicas_are_prepared(struct member_group *group, const struct cluster_shard *placement)
{
	const unsigned absent = CLUSTER_ROW_EMPTY | CLUSTER_ROW_DAMAGED;
	struct member *member = group->member;
	const struct cluster_view view = member_view(member);

	if (!member_split_is_prepared(group))
		return false;
	for (unsigned i = 0; i < placement->count; i++) {
		const struct cluster_replica *replica = &placement->replicas[i];
		const struct cluster_sighting *node = cluster_view_sighting(&view, cluster_replica_node(replica->id));
		const struct cluster_row *row = cluster_view_row(&view, placement, replica);

		if (replica->id == group->replica || !node->up || (node->report->flags & CLUSTER_NODE_IMPAIRED))
			continue;
		if (row && !(row->flags & (absent | CLUSTER_ROW_PREPARED)))
			return false;
	}
	return true;
}

static void split_proposed(void *arg, int error)
{
	struct member_store *store = arg;

	store->splitting = false;
	store->refs--;
}

void member_split_propose(struct member_group *group, const struct cluster_shard *placement)
{
	uint64_t note[2 + CLUSTER_REPLICAS_MAX] = { htole64(group->id), htole64(placement->split_at) };
	struct member_store *store = group->store;
	struct keel_buffer command = { 0 };

	member_check_thread(group->member);
	if (!store || store->splitting || !replicas_are_prepared(group, placement))
		return;
	for (unsigned i = 0; i < placement->count; i++)
		note[2 + i] = htole64(placement->replicas[i].id);
	if (store_command_encode_split(store->replica.store, placement->split_at, placement->split_group, note,
				       (2 + placement->count) * sizeof(*note), &command) ||
	    keel_buffer_putc(&command, PROPOSAL_SPLIT)) {
		keel_buffer_free(&command);
		return;
	}
	store->splitting = true;
	store->refs++;
	member_submit(group->member, store, &command,
		      &(struct store_command_call){ .done = split_proposed, .arg = store });
}

/* ---- Adopting the new store ---- */

static int note_read(const struct member *member, uint64_t group, struct split_note *note)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { 0 };
	struct keel_cursor in;
	char name[64];
	int err;

	snprintf(name, sizeof(name), MEMBER_SHARDS "/%016" PRIx64 ".new/" STORE_SPLIT_FILE, group);
	err = member_file_read(member->options.path, name, &data);
	if (err)
		return err;
	keel_cursor_init(&in, data.data, data.len);
	*note = (struct split_note){ .parent = keel_cursor_le64(&in) };
	note->at = keel_cursor_le64(&in);
	while (keel_cursor_left(&in) >= sizeof(uint64_t) && note->founders.count < REPLICA_MEMBERS_MAX) {
		const uint64_t id = keel_cursor_le64(&in);

		note->founders.members[note->founders.count++] = (struct replica_member){ id, true };
		if (cluster_replica_node(id) == member->id)
			note->own = id;
	}
	return keel_cursor_ok(&in) && !keel_cursor_left(&in) && note->founders.count ? 0 : -EBADMSG;
}

/* Until then the parent may apply the command again, and replace the directory. */
static bool parent_has_split(const struct member *member, const struct split_note *note)
{
	const struct member_group *parent = member_group_find(member, note->parent);

	return !parent || (parent->store && parent->store->last < note->at);
}

static int split_adopt(struct member *member, uint64_t id)
{
	const struct member_group *group = member_group_find(member, id);
	struct member_paths paths;
	const struct member_group *parent;
	struct split_note note;
	int err = note_read(member, id, &note);

	member_paths_init(&paths, member->options.path, id);
	/* A group that is not running yet may be about to take the directory. */
	if (group && !group->shard)
		return 0;
	if (err || !parent_has_split(member, &note))
		return err == -ENOENT ? 0 : err;
	if (group || !note.own || !member_replica_is_listed(member, id, note.own))
		return store_snapshot_discard(paths.split);
	keel_log(KEEL_LOG_INFO, "cluster: shard split", "group", KEEL_N(note.parent), "new", KEEL_N(id), "bucket",
		 KEEL_N(note.at), NULL);
	parent = member_group_find(member, note.parent);
	err = member_group_create(member, id, note.own, &note.founders);
	if (!err && parent && parent->store->leads)
		member_group_find(member, id)->campaign_end =
			member->now + (uint64_t)CAMPAIGN_ELECTIONS * member->options.election_ms;
	return err;
}

void member_splits_adopt(struct member *member, bool starting)
{
	DIR *directory = opendir(member->store_config.split_path);
	int err = directory ? 0 : -errno;

	member_check_thread(member);
	member->replicas.splits_due = false;
	for (const struct dirent *entry; directory && !err && (entry = readdir(directory));) {
		const char *suffix = entry->d_name;
		uint64_t id = 0;

		keel_number_read(&suffix, KEEL_HEX, UINT64_MAX, &id);
		if (!strcmp(suffix, ".new") && id > CLUSTER_FIRST_GROUP)
			err = split_adopt(member, id);
		else if (starting && !strcmp(suffix, ".tmp"))
			err = member_directory_remove(member->store_config.split_path, entry->d_name);
	}
	if (directory)
		closedir(directory);
	if (err)
		member_fail(member, "cannot complete a split in %s: %s", member->store_config.split_path,
			    strerror(-err));
}
