// SPDX-License-Identifier: GPL-2.0-or-later
/* Times the node's disk for placement/disk.h, and keeps a slow disk from stopping the member's thread. */
#include "porcupined/cluster/member/state.h"
#include "porcupined/node/metrics.h"
#include "porcupined/store/progress.h"

#define BYTES_PER_MS 20000 /* that any working disk takes; the time for them is not a delay */
#define PAUSE_MIN_MS (3 * TICK_MS)
#define SYNCS_PER_MAP 2

struct save_task {
	struct member_task task;
	struct cluster_map map;
	int error;
};

/* A pause of the whole process is not the disk's fault. */
static uint32_t delay_get(const struct member *member, uint64_t began, uint64_t end, uint64_t allowed_ms)
{
	const uint64_t resumed = member->progress.resumed_time;
	const uint64_t start = (began > resumed ? began : resumed) + allowed_ms;

	if (end <= start)
		return 0;
	return end - start < UINT32_MAX ? (uint32_t)(end - start) : UINT32_MAX;
}

static uint64_t pause_limit(const struct member *member)
{
	return member->options.election_ms > PAUSE_MIN_MS ? member->options.election_ms : PAUSE_MIN_MS;
}

static void completed_add(struct cluster_disk_sample *sample, uint32_t delay_ms)
{
	sample->completed = true;
	if (delay_ms > sample->completed_ms)
		sample->completed_ms = delay_ms;
}

void member_progress_commit(struct member *member)
{
	const struct member_journal *writer = &member->journal;

	member_check_thread(member);
	completed_add(&member->progress.sample,
		      delay_get(member, writer->began_time, writer->end_time, writer->bytes / BYTES_PER_MS));
}

static void pending_add(struct cluster_disk_sample *sample, uint32_t delay_ms)
{
	sample->pending = true;
	if (delay_ms > sample->pending_ms)
		sample->pending_ms = delay_ms;
}

/* Unlike the journal's, a store's work is mostly computing, so it is allowed more time. */
static void store_sample(struct member_group *group, struct cluster_disk_sample *sample)
{
	const struct member *member = group->member;
	struct member_applier *applier = &group->store->applier;
	const struct store_progress busy = store_progress_get(group->store->replica.store);
	uint64_t allowed_ms = member->options.election_ms;

	/* A checkpoint waits for the commit thread. */
	if (busy.paused)
		group->checkpoint_began = member->now;
	if (busy.commit_ms > allowed_ms) {
		pthread_mutex_lock(&applier->lock);
		allowed_ms += applier->bytes / BYTES_PER_MS;
		pthread_mutex_unlock(&applier->lock);
		pending_add(sample, delay_get(member, member->now - busy.commit_ms, member->now, allowed_ms));
	}
	/* These two write in bulk. */
	if (busy.index_ms > CLUSTER_STALL_MS)
		pending_add(sample, delay_get(member, member->now - busy.index_ms, member->now, CLUSTER_STALL_MS));
	if (group->checkpointing && member->now > group->checkpoint_began + CLUSTER_STALL_MS)
		pending_add(sample, delay_get(member, group->checkpoint_began, member->now, CLUSTER_STALL_MS));
}

static void disk_sample(struct member *member, struct cluster_disk_sample *sample)
{
	const struct member_journal *writer = &member->journal;
	const uint64_t began = writer->began_time;

	if (writer->writing && began && !writer->end_time)
		pending_add(sample, delay_get(member, began, member->now, writer->bytes / BYTES_PER_MS));
	for (unsigned i = 0; i < member->replicas.count; i++)
		if (member->replicas.groups[i]->store)
			store_sample(member->replicas.groups[i], sample);
}

static void disk_judge(struct member *member)
{
	struct member_progress *progress = &member->progress;
	struct cluster_disk_peers peers = { 0 };
	const bool was_slow = progress->disk.slow;

	for (unsigned i = 0; i < member->peers.count; i++) {
		const struct member_peer *peer = member->peers.all[i];

		if (member_peer_shares_group(peer) && member_peer_is_up(peer))
			cluster_disk_compare(&progress->disk, &peers, &peer->report, member->now - peer->report_time);
	}
	cluster_disk_update(&progress->disk, &progress->sample, &peers);
	progress->stalled = cluster_disk_flags(&progress->disk) & CLUSTER_NODE_STALLED;
	keel_gauge_set(&node_metric.disk_slow, progress->disk.slow);
	if (progress->disk.slow && !was_slow)
		keel_log(KEEL_LOG_WARNING, "cluster: the disk is slow; other nodes take over", "path",
			 member->options.path, "delay-ms", KEEL_N(progress->disk.delay_ms), NULL);
	if (was_slow && !progress->disk.slow)
		keel_log(KEEL_LOG_NOTICE, "cluster: the disk keeps up again", "path", member->options.path, NULL);
}

/* A replica that receives a copy writes no journal, so nothing else would show that its disk has stalled. */
static bool probe_is_due(const struct member *member, uint64_t elapsed_ms)
{
	const bool period_has_begun = member->now % CLUSTER_STALL_MS < elapsed_ms;

	for (unsigned i = 0; period_has_begun && i < member->replicas.count; i++)
		if (member->replicas.groups[i]->fetching)
			return true;
	return cluster_disk_needs_probe(&member->progress.disk);
}

void member_progress_tick(struct member *member)
{
	struct member_progress *progress = &member->progress;
	const uint64_t elapsed_ms = member->now - progress->tick_time;

	member_check_thread(member);
	/* Events bring ticks forward, and the smoothing counts samples. */
	if (elapsed_ms < TICK_MS / 2)
		return;
	progress->tick_time = member->now;
	/* Even a pause that is short for a call can use up an election timeout. */
	for (unsigned i = 0; elapsed_ms > TICK_MS + member->options.election_ms / 3 && i < member->replicas.count; i++)
		if (member->replicas.groups[i]->shard)
			shard_resume(member->replicas.groups[i]->shard, elapsed_ms - TICK_MS, member->now);
	if (elapsed_ms > pause_limit(member)) {
		progress->resumed_time = member->now;
		for (unsigned i = 0; i < member->peers.count; i++)
			cluster_contact_resume(&member->peers.all[i]->contact, member->now);
	}
	/* The pause may have been a wait for the disk, so the operations that have completed still count. */
	progress->sample.elapsed_ms = (uint32_t)(elapsed_ms < pause_limit(member) ? elapsed_ms : pause_limit(member));
	disk_sample(member, &progress->sample);
	disk_judge(member);
	member_outcomes_tick(member);
	progress->sample = (struct cluster_disk_sample){ 0 };
	if (probe_is_due(member, elapsed_ms) && !member->journal.writing && !member->error[0] && !member->full)
		journal_confirm(member->journal.journal);
}

const char *member_stall_find(struct member *member)
{
	const uint64_t tick_time = member->progress.tick_time;

	if (member_clock() >= tick_time + CLUSTER_STALL_MS)
		return "the cluster thread";
	return member->progress.stalled ? "the disk of store.path" : NULL;
}

/* ---- maps ---- */

static void save_run(struct member_task *task)
{
	struct save_task *work = KEEL_CONTAINER_OF(task, struct save_task, task);

	work->error = member_map_save(task->member->options.path, MEMBER_DIRECTORY, &work->map);
}

static void save_done(struct member_task *task)
{
	KEEL_AUTO_FREE struct save_task *work = KEEL_CONTAINER_OF(task, struct save_task, task);
	struct member *member = task->member;
	struct member_group *root = member_group_running(member, CLUSTER_ROOT_GROUP);

	keel_assert(member->progress.map_saving);
	member->progress.map_saving = false;
	if (work->error)
		member_fail(member, "cannot write the cluster map: %s", strerror(-work->error));
	else
		member->progress.map_saved = work->map.index;
	/* An operator's request gets its result only if the root group's replica applies the command itself. */
	if (!work->error && !member->root.waiters && !member->stopping)
		member_map_adopt(member, &work->map);
	if (root)
		root->dirty = true;
	cluster_map_free(&work->map);
}

static int save_start(struct member *member, const struct cluster_map *map)
{
	struct save_task *work = malloc(sizeof(*work));

	if (!work)
		return -ENOMEM;
	*work = (struct save_task){ .task = { .run = save_run, .done = save_done } };
	if (!cluster_map_copy(&work->map, map) && member_task_start(member, &work->task, "map-save")) {
		member->progress.map_saving = true;
		return 0;
	}
	cluster_map_free(&work->map);
	free(work);
	return -ENOMEM;
}

int member_map_persist(struct member *member, const struct cluster_map *map)
{
	struct member_progress *progress = &member->progress;
	const uint64_t began = member_clock();
	int err;

	member_check_thread(member);
	if (progress->map_saving)
		return -EAGAIN;
	if (map->index == progress->map_saved)
		return 0;
	progress->map_saved = 0;
	if (cluster_disk_may_block(&progress->disk, &progress->sample) && !save_start(member, map))
		return -EAGAIN;
	err = member_map_save(member->options.path, MEMBER_DIRECTORY, map);
	completed_add(&progress->sample, delay_get(member, began, member_clock(), 0) / SYNCS_PER_MAP);
	return err;
}
