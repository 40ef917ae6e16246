// SPDX-License-Identifier: GPL-2.0-or-later
/* The checkpoints that keep the journal short. Its oldest segment stays for as long as any group has an entry in it. */
#include <sys/param.h>

#include "porcupined/cluster/member/state.h"
#include "porcupined/store/index/index_check.h"
#include "porcupined/cluster/member/replica/tiebreaker.h"

#define CHECKPOINT_BYTES (16u << 20)
#define CHECKPOINT_ENTRIES 50000
#define CHECKPOINT_PAUSE_MS 2000 /* between those of a group that holds up the oldest segment */
#define BUSY_SEGMENTS 4          /* that a single shard fills while no replica is behind */
/* While a peer copies a store, the journal may grow to this multiple of its size. */
#define COPY_JOURNAL_FACTOR 16
/* After its copy a node rebuilds the index, before it asks for entries. */
#define COPY_GRACE_MS 3600000

struct checkpoint_task {
	struct member_task task;
	struct member_group *group;
	struct shard_checkpoint checkpoint;
	int error;
};

static uint64_t segment_bytes(const struct member *member)
{
	const uint64_t quarter = member->options.journal_size / 4;

	return quarter < CHECKPOINT_BYTES ? quarter : CHECKPOINT_BYTES;
}

uint64_t member_journal_bytes(const struct member *member)
{
	return journal_segment_count(member->journal.journal) * segment_bytes(member);
}

/* The journal leaves as much space free as it takes, so that an absent replica does not stop new mail. */
static uint64_t retain_limit(const struct member *member, bool copying)
{
	const unsigned factor = copying ? COPY_JOURNAL_FACTOR : 1;
	const uint64_t share = (member_journal_bytes(member) + member->report.free_bytes) / 2;
	uint64_t affordable = MAX(share, CLUSTER_RETAIN_MIN_BYTES * factor);

	if (member->full)
		affordable = member->options.reserve / 4;
	return MIN(affordable, member->options.journal_size * factor);
}

/*
 * Sets what the group keeps for its other replicas. A replica applies only entries that are durable in its own journal,
 * so it never again needs those that it has reported as applied. Without a report, it may need any entry.
 */
static void checkpoint_retain(struct member_group *group, struct shard_checkpoint *checkpoint)
{
	struct member *member = group->member;
	const struct cluster_shard *placement = member_group_placement(group);
	const struct cluster_view view = member_view(member);
	const uint64_t used = member_journal_bytes(member);
	const uint64_t previous = shard_snapshot_index(member->journal.journal, group->id);
	bool copying = group->copies > 0;

	checkpoint->keep_index = placement ? checkpoint->index : 0;
	for (unsigned i = 0; placement && i < placement->count; i++) {
		const struct cluster_replica *replica = &placement->replicas[i];
		const struct cluster_row *row = cluster_view_row(&view, placement, replica);

		if (replica->id == group->replica || replica->state == CLUSTER_REPLICA_LEAVING)
			continue;
		/* A tiebreaker can skip entries at no cost, so one that has missed a whole checkpoint holds none. */
		if (cluster_replica_is_tiebreaker(&member->map, replica->id) && (!row || row->applied < previous))
			continue;
		if (!row || row->applied < checkpoint->keep_index)
			checkpoint->keep_index = row ? row->applied : 0;
		copying |= row && (row->flags & (CLUSTER_ROW_EMPTY | CLUSTER_ROW_BEHIND)) && group->copy_time &&
			   member->now < group->copy_time + COPY_GRACE_MS;
	}
	/*
	 * A leader continues a replica's log only if it knows the term of that log's last entry, so that entry stays too.
	 * Among several shards, one whose replicas are all current keeps nothing, or an idle one would hold up a segment.
	 */
	if (checkpoint->keep_index && (checkpoint->keep_index < checkpoint->index || member->map.shard_count == 1))
		checkpoint->keep_index--;
	checkpoint->keep_bytes = retain_limit(member, copying);
	/* The entries of several shards are interleaved, so a few of one can hold up many segments. */
	if (member->map.shard_count > 1 && used > checkpoint->keep_bytes + 2 * segment_bytes(member) &&
	    journal_group_oldest(member->journal.journal) == journal_group_find(member->journal.journal, group->id))
		checkpoint->keep_index = checkpoint->index;
}

static void checkpoint_run(struct member_task *task)
{
	struct checkpoint_task *work = KEEL_CONTAINER_OF(task, struct checkpoint_task, task);
	struct member_store *store = work->group->store;

	work->error = member_applier_drain(store);
	if (!work->error)
		work->error = store_command_applied(store->replica.store, &work->checkpoint.progress);
	if (!work->error)
		work->error = store_sync(store->replica.store);
}

static void checkpoint_done(struct member_task *task)
{
	KEEL_AUTO_FREE struct checkpoint_task *work = KEEL_CONTAINER_OF(task, struct checkpoint_task, task);
	struct member_group *group = work->group;

	keel_assert(group->checkpointing && group->tasks);
	group->checkpointing = false;
	group->tasks--;
	/* The store is about to be reopened. */
	if (work->error && store_index_is_damaged(group->store->replica.store))
		return;
	if (work->error) {
		member_fail(task->member, "cannot sync the store: %s", strerror(-work->error));
	} else if (group->shard) {
		checkpoint_retain(group, &work->checkpoint);
		shard_checkpoint(group->shard, &work->checkpoint);
		group->dirty = true;
	}
}

static void checkpoint_start(struct member_group *group, uint64_t index)
{
	struct checkpoint_task *work = malloc(sizeof(*work));

	if (!work)
		return;
	*work = (struct checkpoint_task){ { .run = checkpoint_run, .done = checkpoint_done },
					  group,
					  { .index = index } };
	group->checkpointing = member_task_start(group->member, &work->task, "checkpoint");
	if (!group->checkpointing) {
		free(work);
		return;
	}
	group->tasks++;
	group->checkpoint_bytes = 0;
	group->checkpoint_began = group->member->now;
}

static void barrier_ended(void *store, int error)
{
	((struct member_store *)store)->refs--;
}

/* The library refuses a second snapshot at one index, so an idle group needs an entry before it can drop more. */
static void oldest_release(struct member_group *group, uint64_t index, const struct journal_state *state)
{
	const uint64_t used = member_journal_bytes(group->member), busy = BUSY_SEGMENTS * segment_bytes(group->member);
	struct shard_checkpoint checkpoint = { .index = index };

	if (group->member->map.shard_count == 1 && used <= busy)
		return;
	checkpoint_retain(group, &checkpoint);
	/* A full disk lowers the limit, and also stops the mail that would cause the next checkpoint. */
	if (checkpoint.keep_index < state->first && used <= 2 * checkpoint.keep_bytes + busy)
		return;
	group->checkpoint_time = group->member->now;
	if (index > state->snapshot_index) {
		checkpoint_start(group, index);
		return;
	}
	group->store->refs++;
	member_submit(group->member, group->store, NULL,
		      &(struct store_command_call){ .done = barrier_ended, .arg = group->store });
}

static void group_checkpoint(struct member_group *group, const struct journal_group *oldest)
{
	struct member *member = group->member;
	const struct journal_group *log = journal_group_find(member->journal.journal, group->id);
	const uint64_t index = shard_boundary(group->shard), last = journal_group_state(log)->snapshot_index;

	/* The map is durable at all times, so its entries go whenever they hold up a segment. */
	if (group->id == CLUSTER_ROOT_GROUP && log == oldest)
		shard_checkpoint(group->shard, &(struct shard_checkpoint){ .index = index,
									   .progress = member->map.index,
									   .keep_index = UINT64_MAX });
	if (group->tiebreaker)
		member_tiebreaker_checkpoint(group);
	if (!group->store || group->checkpointing || group->reopening || index < last)
		return;
	if (index > last && (group->checkpoint_bytes >= segment_bytes(member) || index - last >= CHECKPOINT_ENTRIES))
		checkpoint_start(group, index);
	else if (log == oldest && member->now >= group->checkpoint_time + CHECKPOINT_PAUSE_MS)
		oldest_release(group, index, journal_group_state(log));
}

void member_checkpoints_start(struct member *member)
{
	const struct journal_group *oldest = journal_group_oldest(member->journal.journal);

	member_check_thread(member);
	for (unsigned i = 0; i < member->replicas.count; i++)
		if (member->replicas.groups[i]->shard)
			group_checkpoint(member->replicas.groups[i], oldest);
}
