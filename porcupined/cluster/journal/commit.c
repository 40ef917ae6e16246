// SPDX-License-Identifier: GPL-2.0-or-later
/* Group commit: collecting records into a batch, writing it, starting new segments and removing old ones. */
#include <errno.h>

#include "porcupined/cluster/journal/state.h"
#include "tools/lib/keel/assert.h"

/* A larger batch buffer is freed after use, so that a burst does not stay resident. */
#define BATCH_RETAINED_MAX (4u << 20)

/* Every segment starts with the state of all groups, so older segments are needed only for their entries. */
static void batch_start_segment(struct journal *journal, struct journal_batch *batch)
{
	struct journal_header header = {
		.version = JOURNAL_VERSION,
		.segment = journal->segment + 1,
		.id = journal->id,
		.previous_end = journal->end,
	};

	batch->segment = header.segment;
	batch->offset = 0;
	batch->previous_end = header.previous_end;
	journal_header_encode(&batch->data, &header);
	journal_batch_start(&batch->data);
	for (const struct journal_group *group = journal->groups; group; group = group->next) {
		struct journal_record record = { .type = JOURNAL_RECORD_STATE,
						 .group = group->id,
						 .state = group->state };

		journal_record_encode(&batch->data, &record);
	}
}

int journal_confirm(struct journal *journal)
{
	struct journal_batch *batch = &journal->waiting;

	if (journal->error || batch->data.len)
		return journal->error;
	if (journal->segment && journal->end < journal->segment_bytes) {
		batch->segment = journal->segment;
		batch->offset = journal->end;
		journal_batch_start(&batch->data);
	} else if (journal->segment < UINT32_MAX - 1) {
		batch_start_segment(journal, batch);
	} else {
		return journal->error = -EOVERFLOW;
	}
	return journal->error = batch->data.failed;
}

int journal_record_add(struct journal *journal, const struct journal_record *record)
{
	struct journal_batch *batch = &journal->waiting;

	if (journal_confirm(journal))
		return journal->error;
	journal_record_encode(&batch->data, record);
	journal->error = batch->data.failed;
	if (!journal->error)
		journal->error = journal_record_apply(journal, record, batch->segment, batch->offset + batch->data.len);
	return journal->error;
}

uint64_t journal_ticket(const struct journal *journal)
{
	return journal->begun + (journal->waiting.data.len > 0);
}

uint64_t journal_durable(const struct journal *journal)
{
	return journal->durable;
}

size_t journal_backlog(const struct journal *journal)
{
	return journal->waiting.data.len;
}

uint32_t journal_segment_count(const struct journal *journal)
{
	return journal->segment - journal->oldest + 1;
}

static uint32_t journal_segment_needed(const struct journal *journal)
{
	uint32_t needed = journal->segment;

	for (const struct journal_group *group = journal->groups; group; group = group->next) {
		uint32_t segment = journal_group_segment(group);

		if (segment < needed)
			needed = segment;
	}
	return needed;
}

bool journal_commit_begin(struct journal *journal)
{
	struct journal_batch spare = journal->written;

	if (journal->error || journal->begun > journal->durable || !journal->waiting.data.len)
		return false;
	journal->written = journal->waiting;
	journal->waiting = spare;
	if (spare.data.cap > BATCH_RETAINED_MAX)
		keel_buffer_free(&journal->waiting.data);
	keel_buffer_clear(&journal->waiting.data);

	journal->segment = journal->written.segment;
	journal->end = journal->written.offset + journal->written.data.len;
	journal->written.keep = journal_segment_needed(journal);
	journal->begun++;
	return true;
}

int journal_segment_seal(const struct journal *journal, uint32_t segment, uint32_t end)
{
	struct journal_position position = { journal->id, segment, end };
	struct journal_record record = { .type = JOURNAL_RECORD_SEAL };
	struct journal_disk *disk = journal->disk;
	struct keel_buffer seal;
	int err;

	keel_buffer_init(&seal, 0);
	journal_batch_start(&seal);
	journal_record_encode(&seal, &record);
	err = seal.failed;
	if (!err) {
		journal_batch_finish(seal.data, seal.len, &position);
		err = disk->write(disk, segment, end, seal.data, seal.len);
	}
	keel_buffer_free(&seal);
	return err ? err : disk->sync(disk, segment);
}

static int batch_append(const struct journal *journal, const struct journal_batch *batch)
{
	struct journal_position position = { journal->id, batch->segment, batch->offset };
	struct journal_disk *disk = journal->disk;
	int err;

	journal_batch_finish(batch->data.data, batch->data.len, &position);
	err = disk->write(disk, batch->segment, batch->offset, batch->data.data, batch->data.len);
	return err ? err : disk->sync(disk, batch->segment);
}

/* The predecessor is sealed last: a sealed segment without a successor then always means a lost file. */
static int batch_create_segment(const struct journal *journal, const struct journal_batch *batch)
{
	struct journal_position position = { journal->id, batch->segment, JOURNAL_HEADER_SIZE };
	struct journal_disk *disk = journal->disk;
	int err;

	journal_batch_finish(batch->data.data + JOURNAL_HEADER_SIZE, batch->data.len - JOURNAL_HEADER_SIZE, &position);
	err = disk->create(disk, batch->segment, batch->data.data, batch->data.len);
	if (!err)
		err = disk->sync_names(disk);
	if (!err && batch->segment > 1)
		err = journal_segment_seal(journal, batch->segment - 1, batch->previous_end);
	return err;
}

int journal_commit_write(struct journal *journal)
{
	const struct journal_batch *batch = &journal->written;
	struct journal_disk *disk = journal->disk;
	int err;

	/* A batch is written only after its predecessor is durable; recovery relies on that. */
	keel_assert(journal->begun == journal->durable + 1);
	if (batch->offset)
		err = batch_append(journal, batch);
	else
		err = batch_create_segment(journal, batch);
	/* One at a time, oldest first: a power cut must not leave a gap. */
	for (uint32_t segment = journal->oldest; !err && segment < batch->keep; segment++) {
		err = disk->remove(disk, segment);
		if (!err)
			err = disk->sync_names(disk);
	}
	return err;
}

void journal_commit_end(struct journal *journal, int result)
{
	keel_assert(journal->begun == journal->durable + 1);
	if (result) {
		journal->error = result;
		return;
	}
	journal->durable = journal->begun;
	journal->oldest = journal->written.keep;
}

int journal_commit(struct journal *journal)
{
	if (!journal->error && journal->begun > journal->durable)
		return -EBUSY;
	if (journal_commit_begin(journal))
		journal_commit_end(journal, journal_commit_write(journal));
	return journal->error;
}
