// SPDX-License-Identifier: GPL-2.0-or-later
/* Opening a journal: replaying its segments and distinguishing a torn tail from damage. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/cluster/journal/state.h"

/* The largest segment that a journal writes, with room for its seal. */
#define SEGMENT_FILE_MAX (JOURNAL_SEGMENT_MAX + JOURNAL_BATCH_MAX + 4096)

struct recovery {
	struct journal *journal;
	char *error;
	struct keel_buffer data; /* the content of journal->segment */
	struct journal_header header;
	uint32_t last_batch; /* offset; 0 if the segment has no intact batch */
	bool sealed;
};

__attribute__((format(printf, 3, 4))) static int recovery_fail(struct recovery *recovery, int err, const char *format,
							       ...)
{
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(recovery->error, JOURNAL_ERROR_SIZE, format, arguments);
	va_end(arguments);
	return err;
}

static int recovery_fail_damaged(struct recovery *recovery, uint32_t segment, uint32_t offset)
{
	return recovery_fail(recovery, -EBADMSG, "journal segment %u is damaged at offset %u", segment, offset);
}

static int recovery_fail_missing(struct recovery *recovery, uint32_t segment)
{
	return recovery_fail(recovery, -EBADMSG, "journal segment %u is missing", segment);
}

static int recovery_load(struct recovery *recovery, uint32_t segment)
{
	struct journal_disk *disk = recovery->journal->disk;
	uint64_t size = 0;
	int err = disk->size(disk, segment, &size);

	if (err == -ENOENT)
		return recovery_fail_missing(recovery, segment);
	if (!err && (size < JOURNAL_HEADER_SIZE || size > SEGMENT_FILE_MAX))
		return recovery_fail(recovery, -EBADMSG,
				     "journal segment %u has the impossible size of %" PRIu64 " bytes", segment, size);
	keel_buffer_clear(&recovery->data);
	if (!err)
		err = keel_buffer_reserve(&recovery->data, size);
	if (!err)
		err = disk->read(disk, segment, 0, recovery->data.data, size);
	if (err)
		return recovery_fail(recovery, err == -EIO ? -EBADMSG : err, "cannot read journal segment %u: %s",
				     segment, strerror(-err));
	recovery->data.len = size;
	return 0;
}

static int recovery_check_header(struct recovery *recovery, uint32_t segment)
{
	struct journal_header *header = &recovery->header;
	struct journal *journal = recovery->journal;
	int err = journal_header_decode(recovery->data.data, recovery->data.len, header);

	if (err == -EPROTONOSUPPORT)
		return recovery_fail(recovery, err,
				     "journal segment %u has format version %u; this program reads version %u", segment,
				     header->version, JOURNAL_VERSION);
	if (err)
		return recovery_fail_damaged(recovery, segment, 0);
	if (header->segment != segment)
		return recovery_fail(recovery, -EBADMSG, "journal segment %u is a renamed segment %u", segment,
				     header->segment);
	if (segment == journal->oldest)
		journal->id = header->id;
	else if (header->id != journal->id)
		return recovery_fail(recovery, -EBADMSG, "journal segments %u and %u belong to different journals",
				     segment - 1, segment);
	else if (header->previous_end != journal->end)
		return recovery_fail_damaged(recovery, segment - 1, journal->end);
	return 0;
}

/* Every segment states a group before any other record of it. Trimming the older segments relies on that. */
static int recovery_replay_record(struct journal *journal, const struct journal_record *record, uint32_t end)
{
	const struct journal_group *group = journal_group_find(journal, record->group);

	if (record->type != JOURNAL_RECORD_STATE && group && group->state_segment != journal->segment)
		return -EINVAL;
	return journal_record_apply(journal, record, journal->segment, end);
}

static bool recovery_groups_stated(const struct journal *journal)
{
	for (const struct journal_group *group = journal->groups; group; group = group->next) {
		if (group->state_segment != journal->segment)
			return false;
	}
	return true;
}

/* Replays the intact batch of 'size' bytes at journal->end. */
static int recovery_replay_batch(struct recovery *recovery, size_t size)
{
	struct journal *journal = recovery->journal;
	const uint8_t *start = recovery->data.data;
	struct journal_record record;
	struct keel_cursor in;
	int err = 0;

	keel_cursor_init(&in, start + journal->end + JOURNAL_BATCH_HEADER_SIZE, size - JOURNAL_BATCH_HEADER_SIZE);
	for (bool first = true; !err && keel_cursor_left(&in); first = false) {
		if (!journal_record_decode(&in, &record))
			err = -EINVAL;
		else if (record.type == JOURNAL_RECORD_SEAL && first && !keel_cursor_left(&in))
			recovery->sealed = true;
		else
			err = recovery_replay_record(journal, &record, (uint32_t)(in.at - start));
	}
	if (!err && !recovery->last_batch && !recovery_groups_stated(journal))
		err = -EINVAL;
	if (err == -ENOMEM)
		return recovery_fail(recovery, err, "cannot index journal segment %u: out of memory", journal->segment);
	if (err)
		return recovery_fail(recovery, -EBADMSG,
				     "journal segment %u has an invalid record in the batch at offset %u",
				     journal->segment, journal->end);
	return 0;
}

/* Replays batches up to the seal or the first that is not intact, and leaves that position in journal->end. */
static int recovery_replay_segment(struct recovery *recovery, uint32_t segment)
{
	struct journal *journal = recovery->journal;
	const struct keel_buffer *data = &recovery->data;

	journal->segment = segment;
	journal->end = JOURNAL_HEADER_SIZE;
	recovery->last_batch = 0;
	recovery->sealed = false;
	for (;;) {
		struct journal_position position = { journal->id, segment, journal->end };
		size_t size = journal_batch_check(data->data + journal->end, data->len - journal->end, &position);
		int err = size ? recovery_replay_batch(recovery, size) : 0;

		if (err)
			return err;
		if (!size || recovery->sealed)
			break;
		recovery->last_batch = journal->end;
		journal->end += size;
	}
	/* A segment is created atomically with its first batch, which therefore cannot be torn. */
	return recovery->last_batch ? 0 : recovery_fail_damaged(recovery, segment, journal->end);
}

static int recovery_check_complete(struct recovery *recovery)
{
	const struct journal *journal = recovery->journal;
	struct journal_position position = { journal->id, journal->segment, journal->end };

	if (recovery->sealed)
		return recovery_fail_missing(recovery, journal->segment + 1);
	/* A batch is written only after its predecessor is durable, so only the last one can be torn. */
	if (journal_batch_follows(recovery->data.data + journal->end, recovery->data.len - journal->end, &position))
		return recovery_fail_damaged(recovery, journal->segment, journal->end);
	for (const struct journal_group *group = journal->groups; group; group = group->next) {
		if (journal_group_base(group) > group->state.first)
			return recovery_fail(recovery, -EBADMSG,
					     "journal segment %u is missing: group %" PRIu64 " lacks entries %" PRIu64
					     " to %" PRIu64,
					     journal->oldest - 1, group->id, group->state.first,
					     journal_group_base(group) - 1);
	}
	return 0;
}

/*
 * The previous process may have died before its last sync, or that sync may have failed. Linux marks pages clean after
 * a failed sync, so the last batch is written again rather than only synced.
 */
static int recovery_make_durable(struct recovery *recovery)
{
	const struct journal *journal = recovery->journal;
	struct journal_disk *disk = journal->disk;
	int err = disk->sync_names(disk);

	if (!err && recovery->data.len > journal->end)
		err = disk->truncate(disk, journal->segment, journal->end);
	if (!err)
		err = disk->write(disk, journal->segment, recovery->last_batch,
				  recovery->data.data + recovery->last_batch, journal->end - recovery->last_batch);
	if (!err)
		err = disk->sync(disk, journal->segment);
	if (!err && journal->oldest < journal->segment)
		err = journal_segment_seal(journal, journal->segment - 1, recovery->header.previous_end);
	if (err)
		return recovery_fail(recovery, err, "cannot sync journal segment %u: %s", journal->segment,
				     strerror(-err));
	return 0;
}

static int recovery_create(struct recovery *recovery, uint64_t id)
{
	struct journal *journal = recovery->journal;
	int err;

	if (!id)
		return recovery_fail(recovery, -ENOENT, "the journal has no segments");
	journal->id = id;
	journal->oldest = 1;
	journal_confirm(journal);
	err = journal_commit(journal);
	return err ? recovery_fail(recovery, err, "cannot create journal segment 1: %s", strerror(-err)) : 0;
}

static int recovery_run(struct recovery *recovery, uint64_t create_id)
{
	struct journal *journal = recovery->journal;
	uint32_t last = 0;
	int err = journal->disk->list(journal->disk, &journal->oldest, &last);

	if (err)
		return recovery_fail(recovery, err, "cannot list the journal's segments: %s", strerror(-err));
	if (!last)
		return recovery_create(recovery, create_id);
	for (uint64_t segment = journal->oldest; !err && segment <= last; segment++) {
		err = recovery_load(recovery, segment);
		if (!err)
			err = recovery_check_header(recovery, segment);
		if (!err)
			err = recovery_replay_segment(recovery, segment);
	}
	if (!err)
		err = recovery_check_complete(recovery);
	return err ? err : recovery_make_durable(recovery);
}

int journal_open(struct journal **result, const struct journal_options *options, char error[JOURNAL_ERROR_SIZE])
{
	struct recovery recovery = { .error = error };
	struct journal *journal;
	int err;

	*result = NULL;
	error[0] = '\0';
	if (options->segment_bytes > JOURNAL_SEGMENT_MAX)
		return recovery_fail(&recovery, -EINVAL, "journal segment size %u exceeds the limit of %u bytes",
				     options->segment_bytes, JOURNAL_SEGMENT_MAX);
	journal = calloc(1, sizeof(*journal));
	if (!journal)
		return recovery_fail(&recovery, -ENOMEM, "cannot open the journal: out of memory");
	journal->disk = options->disk;
	journal->segment_bytes = options->segment_bytes ? options->segment_bytes : JOURNAL_SEGMENT_DEFAULT;
	keel_buffer_init(&journal->waiting.data, JOURNAL_BATCH_MAX);
	keel_buffer_init(&journal->written.data, JOURNAL_BATCH_MAX);

	recovery.journal = journal;
	keel_buffer_init(&recovery.data, 0);
	err = recovery_run(&recovery, options->create_id);
	keel_buffer_free(&recovery.data);
	if (err)
		journal_close(journal);
	else
		*result = journal;
	return err;
}

void journal_close(struct journal *journal)
{
	struct journal_group *next;

	if (!journal)
		return;
	for (struct journal_group *group = journal->groups; group; group = next) {
		next = group->next;
		journal_group_free(group);
	}
	keel_buffer_free(&journal->waiting.data);
	keel_buffer_free(&journal->written.data);
	free(journal);
}
