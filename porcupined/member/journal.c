// SPDX-License-Identifier: GPL-2.0-or-later
/* The thread that commits the journal, and the checkpoints that keep the journal short. */
#include "porcupined/member/state.h"

#define CHECKPOINT_BYTES (16u << 20)
#define CHECKPOINT_ENTRIES 50000
/* While a peer copies the store, the journal may grow to this multiple of its size. */
#define COPY_JOURNAL_FACTOR 16

static void journal_written(struct keel_post *post)
{
	struct member *member = CONTAINER_OF(post, struct member, journal.written);
	struct member_journal *writer = &member->journal;

	writer->writing = false;
	journal_commit_end(writer->journal, writer->result);
	if (writer->result)
		member_fail(member, "cannot write the journal: %s", strerror(-writer->result));
}

static void *journal_main(void *arg)
{
	struct member *member = arg;
	struct member_journal *writer = &member->journal;

	pthread_setname_np(pthread_self(), "journal");
	for (;;) {
		while (sem_wait(&writer->wake) && errno == EINTR)
			;
		if (writer->ending)
			return NULL;
		writer->result = journal_commit_write(writer->journal);
		keel_post_send(member->box, &writer->written);
	}
}

int member_journal_start(struct member *member)
{
	struct member_journal *writer = &member->journal;
	int err;

	writer->written.run = journal_written;
	sem_init(&writer->wake, 0, 0);
	err = pthread_create(&writer->thread, NULL, journal_main, member);
	writer->started = !err;
	return -err;
}

void member_journal_flush(struct member *member)
{
	if (!journal_commit_begin(member->journal.journal))
		return;
	member->journal.writing = true;
	sem_post(&member->journal.wake);
}

void member_journal_stop(struct member *member)
{
	struct member_journal *writer = &member->journal;

	if (!writer->started)
		return;
	writer->ending = true;
	sem_post(&writer->wake);
	pthread_join(writer->thread, NULL);
	sem_destroy(&writer->wake);
	writer->started = false;
	/* With an empty batch after it, damage to the last entries is reported instead of taken for a torn write. */
	if (!journal_commit(writer->journal) && !journal_confirm(writer->journal))
		journal_commit(writer->journal);
}

/* ---- checkpoints ---- */

struct checkpoint_task {
	struct member_task task;
	struct shard_checkpoint checkpoint;
	int error;
};

static void checkpoint_run(struct member_task *task)
{
	struct checkpoint_task *work = CONTAINER_OF(task, struct checkpoint_task, task);
	struct member *member = task->member;

	work->error = member_applier_drain(member);
	if (!work->error)
		work->error = store_command_applied(member->store, &work->checkpoint.progress);
	if (!work->error)
		work->error = store_sync(member->store);
}

static void checkpoint_retain(const struct member *member, struct shard_checkpoint *checkpoint)
{
	checkpoint->keep_index = checkpoint->index;
	checkpoint->keep_bytes = member->options.journal_size;
	for (unsigned i = 0; i < CLUSTER_NODES_MAX; i++) {
		const struct member_peer *peer = &member->peers[i];
		const bool copying = peer->copy_index && member->now < peer->copy_deadline;
		const uint64_t needed = copying && peer->copy_index > peer->applied ? peer->copy_index : peer->applied;

		if (peer->id && needed < checkpoint->keep_index)
			checkpoint->keep_index = needed;
		if (peer->id && copying)
			checkpoint->keep_bytes = member->options.journal_size * COPY_JOURNAL_FACTOR;
	}
	if (member->full && checkpoint->keep_bytes > member->options.reserve / 4)
		checkpoint->keep_bytes = member->options.reserve / 4;
}

static void checkpoint_done(struct member_task *task)
{
	KEEL_AUTO_FREE struct checkpoint_task *work = CONTAINER_OF(task, struct checkpoint_task, task);
	struct member *member = task->member;

	member->checkpointing = false;
	if (work->error) {
		member_fail(member, "cannot sync the store: %s", strerror(-work->error));
	} else if (member->groups[MAIL].shard) {
		checkpoint_retain(member, &work->checkpoint);
		shard_checkpoint(member->groups[MAIL].shard, &work->checkpoint);
	}
}

static void mail_checkpoint(struct member *member, struct shard *shard)
{
	const uint64_t quarter = member->options.journal_size / 4, index = shard_boundary(shard);
	const uint64_t last = shard_snapshot_index(member->journal.journal, GROUP_ID(MAIL));
	struct checkpoint_task *work;

	if (member->checkpointing || index <= last ||
	    (member->applier.checkpoint_bytes < (quarter < CHECKPOINT_BYTES ? quarter : CHECKPOINT_BYTES) &&
	     index - last < CHECKPOINT_ENTRIES))
		return;
	work = malloc(sizeof(*work));
	if (!work)
		return;
	*work = (struct checkpoint_task){ { .run = checkpoint_run, .done = checkpoint_done }, { .index = index } };
	member->checkpointing = member_task_start(member, &work->task);
	if (member->checkpointing)
		member->applier.checkpoint_bytes = 0;
	else
		free(work);
}

void member_checkpoint(struct member *member)
{
	const struct journal_group *oldest = journal_group_oldest(member->journal.journal);
	struct shard *root = member->groups[ROOT].shard;

	if (member->groups[MAIL].shard)
		mail_checkpoint(member, member->groups[MAIL].shard);
	/* The map is durable at all times, so its entries go whenever they hold up a segment. */
	if (root && oldest && journal_group_id(oldest) == GROUP_ID(ROOT))
		shard_checkpoint(root, &(struct shard_checkpoint){ .index = shard_boundary(root),
								   .progress = member->map.index,
								   .keep_index = UINT64_MAX });
}
