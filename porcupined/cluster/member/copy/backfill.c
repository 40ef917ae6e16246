// SPDX-License-Identifier: GPL-2.0-or-later
/* A backfill asks the questions of a rejoin. */
#include "porcupined/cluster/member/copy/backfill.h"

#include <inttypes.h>

#include "porcupined/cluster/member/state.h"
#include "porcupined/cluster/shard/backfill.h"
#include "porcupined/node/metrics.h"

#define RETRY_MS 5000          /* in which a copy has its turn */
#define BACKLOG_MAX (8u << 20) /* far below the backlog at which a replica ignores entries */
#define BUSY_PAUSE_MS 5

enum backfill_state {
	BACKFILL_READY,  /* for the next entries */
	BACKFILL_BUSY,   /* the journal or the store is working off the last ones */
	BACKFILL_OVER,   /* the leader decides what follows */
	BACKFILL_FAILED, /* with this donor */
};

struct backfill_donor {
	uint64_t replica;
	char name[CLUSTER_NAME_SIZE];
};

struct backfill_task {
	struct member_task task;
	struct member_group *group;
	uint64_t leader;
	unsigned count;
	struct backfill_donor donors[CLUSTER_REPLICAS_MAX];
	struct outline outline; /* of the present donor */
	struct keel_buffer answer;
	struct shard_backfill backfill;
	enum backfill_state state;
};

/* ---- Steps on the member's thread ---- */

static void plan_make(struct member *member, void *arg)
{
	struct backfill_task *work = arg;
	const struct member_group *group = work->group;
	uint64_t applied = 0;

	if (!group->shard) {
		work->state = BACKFILL_OVER;
		return;
	}
	if (group->store->applier.skip > group->store->base)
		applied = group->store->applier.skip - group->store->base;
	if (shard_backfill_plan(group->shard, &work->outline, applied, &work->backfill))
		work->state = BACKFILL_BUSY;
}

static enum backfill_state state_assess(const struct backfill_task *work)
{
	struct member *member = work->task.member;
	struct replica_status status;

	if (!work->group->shard || work->backfill.last.index >= work->backfill.end.index)
		return BACKFILL_OVER;
	shard_status(work->group->shard, &status);
	/* The log has reached the entries that the leader still has, and the leader has taken over. */
	if (status.commit > work->backfill.last.index)
		return BACKFILL_OVER;
	/* A fast link fills the reserve between two periodic measurements. */
	member_disk_measure(member);
	if (member->full)
		return BACKFILL_FAILED;
	if (status.applied < status.commit || journal_backlog(member->journal.journal) > BACKLOG_MAX)
		return BACKFILL_BUSY;
	return BACKFILL_READY;
}

static void state_update(struct member *member, void *arg)
{
	struct backfill_task *work = arg;

	work->state = state_assess(work);
}

static void entries_append(struct member *member, void *arg)
{
	struct backfill_task *work = arg;
	struct member_group *group = work->group;
	const uint64_t before = work->backfill.last.index;
	int err = -ESTALE;

	if (group->shard) {
		err = shard_backfill_append(group->shard, &work->backfill, work->answer.data, work->answer.len,
					    member_clock());
		group->dirty = true;
	}
	keel_count_by(&node_metric.cluster_backfilled, work->backfill.last.index - before);
	if (err)
		work->state = err == -EBADMSG ? BACKFILL_FAILED : BACKFILL_OVER;
	else
		work->state = state_assess(work);
}

/* ---- The task ---- */

static void step_call(struct backfill_task *work, void (*step)(struct member *member, void *work))
{
	if (!member_call(work->task.member, step, work))
		work->state = BACKFILL_OVER;
}

/* Returns whether the donor has given an answer, which then is in work->answer without its mark. */
static bool donor_ask(struct backfill_task *work, const struct backfill_donor *donor, const char *question)
{
	keel_buffer_clear(&work->answer);
	if (member_query_node(work->task.member, cluster_replica_node(donor->replica), question, &work->answer))
		return false;
	if (work->answer.failed || work->answer.len < 2 || work->answer.data[0] != ANSWER_MARK)
		return false;
	keel_buffer_drop(&work->answer, 1);
	return true;
}

static void entries_fetch(struct backfill_task *work, const struct backfill_donor *donor)
{
	const struct outline_span next = shard_backfill_next(&work->backfill, &work->outline);
	char question[160];

	snprintf(question, sizeof(question),
		 QUESTION_ENTRIES " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64, work->group->id,
		 donor->replica, next.first, next.term, next.last);
	if (donor_ask(work, donor, question))
		step_call(work, entries_append);
	else
		work->state = BACKFILL_FAILED;
}

static void donor_try(struct backfill_task *work, const struct backfill_donor *donor)
{
	char question[80];

	snprintf(question, sizeof(question), QUESTION_OUTLINE " %" PRIu64 " %" PRIu64, work->group->id, donor->replica);
	if (!donor_ask(work, donor, question) || !outline_decode(&work->outline, work->answer.data, work->answer.len))
		return;
	step_call(work, plan_make);
	if (work->state != BACKFILL_BUSY)
		return;
	keel_log(KEEL_LOG_NOTICE, "cluster: catching up from the journal of a peer", "peer", donor->name, "group",
		 KEEL_N(work->group->id), "entries", KEEL_N(work->backfill.end.index - work->backfill.last.index),
		 NULL);
	while (work->state == BACKFILL_READY || work->state == BACKFILL_BUSY) {
		if (work->state == BACKFILL_READY)
			entries_fetch(work, donor);
		else if (copy_pause(work->task.member, work->group, BUSY_PAUSE_MS))
			work->state = BACKFILL_OVER;
		else
			step_call(work, state_update);
	}
}

static void backfill_run(struct member_task *task)
{
	struct backfill_task *work = KEEL_CONTAINER_OF(task, struct backfill_task, task);

	work->state = BACKFILL_FAILED;
	for (unsigned i = 0; work->state == BACKFILL_FAILED && i < work->count; i++) {
		work->outline = (struct outline){ 0 };
		donor_try(work, &work->donors[i]);
		outline_free(&work->outline);
	}
	keel_buffer_free(&work->answer);
}

static void backfill_done(struct member_task *task)
{
	KEEL_AUTO_FREE struct backfill_task *work = KEEL_CONTAINER_OF(task, struct backfill_task, task);
	struct member_group *group = work->group;

	keel_assert(group->tasks);
	group->tasks--;
	if (!group->shard)
		return;
	group->dirty = true;
	if (work->state == BACKFILL_OVER) {
		shard_fetch_end(group->shard, NULL, 0, task->member->now);
		return;
	}
	group->backfill_time = task->member->now + RETRY_MS;
	member_fetch(group, work->leader);
}

static void donors_list(struct backfill_task *work, const struct cluster_shard *placement)
{
	struct member *member = work->group->member;

	for (unsigned i = 0; i < placement->count; i++) {
		const uint64_t replica = placement->replicas[i].id;
		const struct cluster_node *node = cluster_map_find(&member->map, cluster_replica_node(replica));
		const struct member_peer *peer = member_peer_find(member, node->id);

		if (replica == work->leader || !peer)
			continue;
		work->donors[work->count].replica = replica;
		memcpy(work->donors[work->count++].name, node->name, sizeof(node->name));
	}
}

bool member_backfill_start(struct member_group *group, uint64_t leader)
{
	struct member *member = group->member;
	const struct cluster_shard *placement = member_group_placement(group);
	struct backfill_task *work;

	member_check_thread(member);
	if (!placement || !group->store || group->damaged || member->full || member->now < group->backfill_time)
		return false;
	work = malloc(sizeof(*work));
	if (!work)
		return false;
	*work = (struct backfill_task){ .task = { .run = backfill_run, .done = backfill_done },
					.group = group,
					.leader = leader };
	donors_list(work, placement);
	if (!work->count || !member_task_start(member, &work->task, "copy-backfill")) {
		free(work);
		return false;
	}
	group->tasks++;
	return true;
}
