// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The journal's reader. Random bytes never pass a checksum, so the input is a program that builds segments: pieces of
 * one operation byte, one length byte and that many bytes. A journal that opens must read, take a change and reopen
 * with the same content; one that does not must say why and leave the disk unchanged.
 */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/cluster/journal/format.h"
#include "porcupined/mail/value/crc32c.h"
#include "tests/sim/disk.h"

#define ID 1
#define SEGMENTS_MAX 8

enum operation { PIECE_BATCH, PIECE_RAW, PIECE_SEGMENT, PIECE_DAMAGE, PIECE_SKIP_SEGMENT, PIECE_COUNT };

struct builder {
	struct sim_disk disk;
	struct keel_buffer file;
	uint32_t segment;
	uint32_t end; /* of the last batch that is not a seal */
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool condition)
{
	if (!condition)
		abort();
}

static void builder_start_segment(struct builder *builder, bool keep_previous)
{
	struct journal_header header = { JOURNAL_VERSION, builder->segment + 1, ID, builder->end };

	if (keep_previous)
		builder->disk.disk.create(&builder->disk.disk, builder->segment, builder->file.data, builder->file.len);
	builder->segment++;
	keel_buffer_clear(&builder->file);
	journal_header_encode(&builder->file, &header);
}

static void builder_add_batch(struct builder *builder, const uint8_t *records, size_t len)
{
	struct journal_position position = { ID, builder->segment, builder->file.len };

	journal_batch_start(&builder->file);
	keel_buffer_append(&builder->file, records, len);
	journal_batch_finish(builder->file.data + position.offset, builder->file.len - position.offset, &position);
	if (!len || records[0] != JOURNAL_RECORD_SEAL)
		builder->end = builder->file.len;
}

static void builder_run(struct builder *builder, struct keel_cursor *in)
{
	builder_start_segment(builder, false);
	while (keel_cursor_left(in) && builder->segment < SEGMENTS_MAX) {
		enum operation operation = keel_cursor_u8(in) % PIECE_COUNT;
		size_t len = keel_cursor_u8(in);
		const uint8_t *piece = keel_cursor_take(in, len);

		if (!piece)
			break;
		if (operation == PIECE_BATCH)
			builder_add_batch(builder, piece, len);
		else if (operation == PIECE_RAW)
			keel_buffer_append(&builder->file, piece, len);
		else if (operation != PIECE_DAMAGE)
			builder_start_segment(builder, operation == PIECE_SEGMENT);
		else if (len >= 3)
			builder->file.data[(piece[0] << 8 | piece[1]) % builder->file.len] ^= piece[2];
	}
	builder_start_segment(builder, true);
}

static uint32_t disk_checksum(const struct sim_disk *disk)
{
	uint32_t checksum = 0;

	for (const struct sim_file *file = disk->files; file; file = file->next)
		checksum = crc32c(checksum + file->linked, file->cache.data, file->cache.len);
	return checksum;
}

/* Independent of the order of groups. */
static uint32_t content_checksum(const struct journal *journal)
{
	struct keel_buffer content = { 0 };
	uint32_t checksum = 0;

	for (struct journal_group *group = NULL; (group = journal_group_next(journal, group));) {
		struct journal_record record = { JOURNAL_RECORD_STATE, journal_group_id(group) };
		struct journal_entry entry;

		record.state = *journal_group_state(group);
		require(journal_state_valid(&record.state));
		keel_buffer_clear(&content);
		journal_record_encode(&content, &record);
		for (uint64_t index = record.state.first; index <= record.state.last; index++) {
			require(journal_entry_peek(group, index, &entry) &&
				journal_entry_read(group, index, &content) == 0);
			keel_buffer_le64(&content, entry.term + entry.type);
		}
		checksum += crc32c(0, content.data, content.len);
	}
	keel_buffer_free(&content);
	return checksum;
}

static void journal_exercise(struct journal *journal, struct sim_disk *disk, const struct journal_options *options)
{
	struct journal_group *group = journal_group_next(journal, NULL);
	struct journal_entry entry = { 1, "mail", 4, 1 };
	char error[JOURNAL_ERROR_SIZE];
	uint32_t checksum;

	if (group && journal_group_state(group)->last < JOURNAL_INDEX_MAX)
		require(journal_entry_append(group, journal_group_state(group)->last + 1, &entry) == 0);
	require(journal_commit(journal) == 0);
	checksum = content_checksum(journal);
	journal_close(journal);
	sim_disk_cut_power(disk);
	require(journal_open(&journal, options, error) == 0 && content_checksum(journal) == checksum);
	journal_close(journal);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct builder builder = { 0 };
	struct journal_options options = { .disk = &builder.disk.disk, .segment_bytes = 200 };
	char error[JOURNAL_ERROR_SIZE];
	struct journal *journal;
	struct keel_cursor in;
	uint32_t before;
	int err;

	sim_disk_init(&builder.disk, 1);
	keel_cursor_init(&in, data, size);
	builder_run(&builder, &in);
	before = disk_checksum(&builder.disk);
	err = journal_open(&journal, &options, error);
	if (err)
		require((err == -EBADMSG || err == -EPROTONOSUPPORT) && error[0] &&
			disk_checksum(&builder.disk) == before);
	else
		journal_exercise(journal, &builder.disk, &options);
	keel_buffer_free(&builder.file);
	sim_disk_erase(&builder.disk);
	return 0;
}
