// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/journal/remains.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/cluster/journal/format.h"
#include "porcupined/mail/value/crc32c.h"
#include "tools/lib/keel/cleanup.h"

#define BLOCK_SIZE 4096

const struct remains_group *remains_find(const struct remains *remains, uint64_t id)
{
	const struct remains_group *group = remains->groups;

	while (group && group->id != id)
		group = group->next;
	return group;
}

static int entry_compare(const void *index, const void *entry)
{
	const uint64_t a = *(const uint64_t *)index, b = ((const struct remains_entry *)entry)->index;

	return a < b ? -1 : a > b;
}

const struct remains_entry *remains_entry_find(const struct remains_group *group, uint64_t index)
{
	size_t count;
	const struct remains_entry *entries = remains_entries(group, &count);

	return count ? bsearch(&index, entries, count, sizeof(*entries), entry_compare) : NULL;
}

int remains_entry_read(const struct remains_entry *entry, struct keel_buffer *out)
{
	int err;

	if (!entry->len)
		return 0;
	err = keel_buffer_reserve(out, entry->len);
	if (!err)
		err = entry->disk->read(entry->disk, entry->segment, entry->offset, out->data + out->len, entry->len);
	if (err)
		return err;
	if (crc32c(0, out->data + out->len, entry->len) != entry->checksum)
		return -EBADMSG;
	out->len += entry->len;
	return 0;
}

static struct remains_group *group_provide(struct remains *remains, uint64_t id)
{
	struct remains_group *group = (struct remains_group *)remains_find(remains, id);

	if (group)
		return group;
	group = malloc(sizeof(*group));
	if (!group)
		return NULL;
	*group = (struct remains_group){ .next = remains->groups, .id = id };
	keel_buffer_init(&group->entries, 0);
	remains->groups = group;
	return group;
}

/* Drops the entries after that index. Returns the last that stays, or NULL. */
static const struct remains_entry *group_truncate(struct remains_group *group, uint64_t last)
{
	size_t count;
	const struct remains_entry *entries = remains_entries(group, &count);

	while (count && entries[count - 1].index > last)
		count--;
	group->entries.len = count * sizeof(*entries);
	return count ? &entries[count - 1] : NULL;
}

static int group_append(struct remains_group *group, struct remains_entry *entry)
{
	const struct remains_entry *before = group_truncate(group, entry->index - 1);

	if (entry->index - 1 == group->state.snapshot_index)
		entry->previous_term = group->state.snapshot_term;
	else if (before && before->index == entry->index - 1 && before->gaps == entry->gaps)
		entry->previous_term = before->term;
	return keel_buffer_append(&group->entries, entry, sizeof(*entry));
}

/* 'end' is the position at which the record ends. */
static int record_add(struct remains *remains, struct journal_disk *disk, const struct journal_record *record,
		      const struct journal_position *end)
{
	struct remains_group *group = group_provide(remains, record->group);

	if (!group)
		return -ENOMEM;
	if (record->type == JOURNAL_RECORD_ENTRY)
		return group_append(group, &(struct remains_entry){
						   .index = record->index,
						   .term = record->entry.term,
						   .disk = disk,
						   .segment = end->segment,
						   .offset = end->offset - record->entry.len,
						   .len = record->entry.len,
						   .checksum = crc32c(0, record->entry.data, record->entry.len),
						   .gaps = remains->gaps,
						   .type = record->entry.type,
					   });
	if (record->type == JOURNAL_RECORD_REMOVE) {
		group->state = (struct journal_state){ 0 };
		group->entries.len = 0;
		return 0;
	}
	/* After a forced recovery, the group's new replica counts its terms from 1 again. */
	if (group->state.replica && group->state.replica != record->state.replica)
		group->entries.len = 0;
	group->state = record->state;
	group_truncate(group, group->state.last);
	return 0;
}

static int batch_add(struct remains *remains, struct journal_disk *disk, const uint8_t *batch, size_t size,
		     const struct journal_position *position)
{
	struct journal_position end = *position;
	struct journal_record record;
	struct keel_cursor in;
	int err = 0;

	keel_cursor_init(&in, batch + JOURNAL_BATCH_HEADER_SIZE, size - JOURNAL_BATCH_HEADER_SIZE);
	while (!err && keel_cursor_left(&in) && journal_record_decode(&in, &record)) {
		end.offset = position->offset + (uint32_t)(in.at - batch);
		if (record.type != JOURNAL_RECORD_SEAL)
			err = record_add(remains, disk, &record, &end);
	}
	return err;
}

/* An unreadable block reads as zeros, and a missing segment as empty. */
static int segment_load(struct journal_disk *disk, uint32_t segment, struct keel_buffer *data)
{
	uint64_t size = 0;
	int err = disk->size(disk, segment, &size);

	keel_buffer_clear(data);
	if (err || size < JOURNAL_HEADER_SIZE || size > UINT32_MAX)
		return err == -ENOENT || err == -EIO ? 0 : err;
	if (keel_buffer_reserve(data, size))
		return -ENOMEM;
	data->len = size;
	err = disk->read(disk, segment, 0, data->data, size);
	for (uint64_t at = 0; err == -EIO && at < size; at += BLOCK_SIZE) {
		const size_t len = size - at < BLOCK_SIZE ? size - at : BLOCK_SIZE;

		if (disk->read(disk, segment, (uint32_t)at, data->data + at, len))
			memset(data->data + at, 0, len);
	}
	return err == -EIO ? 0 : err;
}

/* Without an intact header anywhere, the bytes at the id's place are the best guess. A wrong one matches no batch. */
static uint64_t id_find(struct journal_disk *disk, uint32_t first, uint32_t last)
{
	struct journal_header header = { 0 };
	uint8_t data[JOURNAL_HEADER_SIZE];

	for (uint64_t segment = first; segment <= last; segment++)
		if (!disk->read(disk, (uint32_t)segment, 0, data, sizeof(data)) &&
		    !journal_header_decode(data, sizeof(data), &header))
			break;
	return header.id;
}

int remains_add(struct remains *remains, struct journal_disk *disk)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer data = { 0 };
	struct journal_position position = { 0 };
	uint32_t first, last;
	int err = disk->list(disk, &first, &last);

	if (err || !last)
		return err;
	position.id = id_find(disk, first, last);
	for (position.segment = first; !err && position.segment <= last; position.segment++) {
		/* A truncated predecessor would not show. */
		remains->gaps++;
		err = segment_load(disk, position.segment, &data);
		for (position.offset = JOURNAL_HEADER_SIZE; !err && position.offset < data.len;) {
			const uint8_t *at = data.data + position.offset;
			const size_t size = journal_batch_check(at, data.len - position.offset, &position);

			if (size)
				err = batch_add(remains, disk, at, size, &position);
			else
				remains->gaps++;
			position.offset += size ? (uint32_t)size : 1;
		}
	}
	return err;
}

void remains_free(struct remains *remains)
{
	while (remains->groups) {
		struct remains_group *group = remains->groups;

		remains->groups = group->next;
		keel_buffer_free(&group->entries);
		free(group);
	}
}
