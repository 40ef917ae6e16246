// SPDX-License-Identifier: GPL-2.0-or-later
/* Reading a journal that is in use, so that damage is found while the other replicas are intact. */
#include <errno.h>
#include <stdio.h>

#include "porcupined/cluster/journal/state.h"
#include "tools/lib/keel/cleanup.h"

struct journal_check journal_check_prepare(const struct journal *journal)
{
	struct journal_check check = { NULL, journal->id, journal->oldest, journal->segment, journal->end };
	const struct journal_batch *batch = &journal->written;

	if (journal->begun > journal->durable) {
		check.last = batch->offset ? batch->segment : batch->segment - 1;
		check.end = batch->offset ? batch->offset : batch->previous_end;
	}
	return check;
}

/* *end is where the segment's batches end, and becomes that of its predecessor. Fails at position->offset. */
static int segment_check(struct journal_disk *disk, struct journal_position *position, uint32_t *end)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { 0 };
	struct journal_header header;
	int err = keel_buffer_reserve(&data, *end);

	position->offset = 0;
	if (!err)
		err = disk->read(disk, position->segment, 0, data.data, *end);
	if (err)
		return err == -EIO ? -EBADMSG : err;
	if (journal_header_decode(data.data, *end, &header) || header.id != position->id ||
	    header.segment != position->segment)
		return -EBADMSG;
	for (position->offset = JOURNAL_HEADER_SIZE; position->offset < *end;) {
		const size_t size =
			journal_batch_check(data.data + position->offset, *end - position->offset, position);

		if (!size)
			return -EBADMSG;
		position->offset += (uint32_t)size;
	}
	*end = header.previous_end;
	return 0;
}

int journal_check_run(struct journal_check *check, char error[JOURNAL_ERROR_SIZE])
{
	struct journal_position position = { check->id, check->last };
	uint32_t end = check->end;
	int err = 0;

	while (position.segment >= check->first && !(err = segment_check(check->disk, &position, &end)))
		position.segment--;
	if (err == -EBADMSG)
		snprintf(error, JOURNAL_ERROR_SIZE, "journal segment %u is damaged at or after offset %u",
			 position.segment, position.offset);
	if (err != -ENOENT)
		return err;
	check->missing = position.segment;
	return 0;
}

int journal_check_finish(const struct journal *journal, const struct journal_check *check,
			 char error[JOURNAL_ERROR_SIZE])
{
	/* The batch in flight removes the segments before its 'keep'. */
	const bool needed = check->missing >= journal->oldest && check->missing >= journal->written.keep;

	if (!check->missing || journal->id != check->id || !needed)
		return 0;
	snprintf(error, JOURNAL_ERROR_SIZE, "journal segment %u is missing", check->missing);
	return -EBADMSG;
}
