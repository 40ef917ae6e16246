// SPDX-License-Identifier: GPL-2.0-or-later
/* The thread that commits the journal. */
#include "porcupined/cluster/member/state.h"

static void journal_written(struct keel_post *post)
{
	struct member *member = KEEL_CONTAINER_OF(post, struct member, journal.written);
	struct member_journal *writer = &member->journal;

	member_check_thread(member);
	keel_assert(writer->writing);
	writer->writing = false;
	journal_commit_end(writer->journal, writer->result);
	member->meter.commit_us += member_clock_us() - writer->started_us;
	member->meter.commit_count++;
	member_progress_commit(member);
	for (unsigned i = 0; i < member->replicas.count; i++)
		member->replicas.groups[i]->dirty |= member->replicas.groups[i]->journaling;
	if (writer->result)
		member_fail(member, "cannot write the journal: %s", strerror(-writer->result));
}

static void *journal_main(void *arg)
{
	struct member *member = arg;
	struct member_journal *writer = &member->journal;

	for (;;) {
		while (sem_wait(&writer->wake) && errno == EINTR)
			;
		if (writer->ending)
			return NULL;
		writer->began_time = member_clock();
		writer->result = journal_commit_write(writer->journal);
		writer->end_time = member_clock();
		keel_post_send(member->box, &writer->written);
	}
}

int member_journal_start(struct member *member)
{
	struct member_journal *writer = &member->journal;
	int err;

	member_check_thread(member);
	writer->written.run = journal_written;
	sem_init(&writer->wake, 0, 0);
	err = keel_thread_start(&writer->thread, "journal", journal_main, member);
	writer->started = !err;
	return err;
}

void member_journal_flush(struct member *member)
{
	const size_t bytes = journal_backlog(member->journal.journal);

	member_check_thread(member);
	if (!journal_commit_begin(member->journal.journal))
		return;
	keel_assert(!member->journal.writing);
	member->journal.writing = true;
	member->journal.bytes = bytes;
	member->absence.written_bytes += bytes;
	member->journal.began_time = member->journal.end_time = 0;
	member->journal.started_us = member_clock_us();
	sem_post(&member->journal.wake);
}

void member_journal_stop(struct member *member)
{
	struct member_journal *writer = &member->journal;

	member_check_thread(member);
	if (!writer->started)
		return;
	keel_assert(!writer->writing);
	writer->ending = true;
	sem_post(&writer->wake);
	pthread_join(writer->thread, NULL);
	sem_destroy(&writer->wake);
	writer->started = false;
	/* With an empty batch after it, damage to the last entries is reported instead of taken for a torn write. */
	if (!journal_commit(writer->journal) && !journal_confirm(writer->journal))
		journal_commit(writer->journal);
}
