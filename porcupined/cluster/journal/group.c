// SPDX-License-Identifier: GPL-2.0-or-later
/* Groups and the index of their entries. Recovery and live changes share journal_record_apply(). */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/cluster/journal/state.h"
#include "porcupined/mail/value/crc32c.h"

#define SLOT_SIZE sizeof(struct journal_slot)

struct journal_group *journal_group_find(const struct journal *journal, uint64_t id)
{
	struct journal_group *group = journal->groups;

	while (group && group->id != id)
		group = group->next;
	return group;
}

struct journal_group *journal_group_next(const struct journal *journal, const struct journal_group *group)
{
	return group ? group->next : journal->groups;
}

uint64_t journal_group_id(const struct journal_group *group)
{
	return group->id;
}

const struct journal_state *journal_group_state(const struct journal_group *group)
{
	return &group->state;
}

uint64_t journal_group_ticket(const struct journal_group *group)
{
	return group->ticket;
}

uint64_t journal_group_base(const struct journal_group *group)
{
	return group->state.last + 1 - group->slots.len / SLOT_SIZE;
}

static const struct journal_slot *group_slot(const struct journal_group *group, uint64_t index)
{
	uint64_t base = journal_group_base(group);

	if (index < base || index > group->state.last)
		return NULL;
	return (const struct journal_slot *)group->slots.data + (index - base);
}

uint32_t journal_group_segment(const struct journal_group *group)
{
	const struct journal_slot *slot = group_slot(group, group->state.first);

	return slot ? slot->segment : UINT32_MAX;
}

struct journal_group *journal_group_oldest(const struct journal *journal)
{
	struct journal_group *group = journal->oldest < journal->segment ? journal->groups : NULL;

	while (group && journal_group_segment(group) != journal->oldest)
		group = group->next;
	return group;
}

static struct journal_group *group_alloc(struct journal *journal, uint64_t id)
{
	struct journal_group *group = calloc(1, sizeof(*group));

	if (!group)
		return NULL;
	group->journal = journal;
	group->id = id;
	keel_buffer_init(&group->slots, 0);
	group->next = journal->groups;
	journal->groups = group;
	return group;
}

void journal_group_free(struct journal_group *group)
{
	struct journal_group **link = &group->journal->groups;

	while (*link != group)
		link = &(*link)->next;
	*link = group->next;
	keel_buffer_free(&group->slots);
	free(group);
}

/* Makes 'last' the last index. Raising it leaves no slots, because slots are contiguous up to the last index. */
static void group_set_last(struct journal_group *group, uint64_t last)
{
	uint64_t base = journal_group_base(group);

	group->slots.len = last >= base && last <= group->state.last ? (last + 1 - base) * SLOT_SIZE : 0;
	group->state.last = last;
}

static void group_apply_state(struct journal_group *group, const struct journal_state *state)
{
	uint64_t base;

	group_set_last(group, state->last);
	base = journal_group_base(group);
	if (base < state->first)
		keel_buffer_drop(&group->slots, (state->first - base) * SLOT_SIZE);
	group->state = *state;
}

static bool group_accepts_index(const struct journal_group *group, uint64_t index)
{
	return index > group->state.snapshot_index && index <= group->state.last + 1 && index <= JOURNAL_INDEX_MAX;
}

static int group_apply_entry(struct journal_group *group, const struct journal_record *record, uint32_t segment,
			     uint32_t end)
{
	const struct journal_entry *entry = &record->entry;
	struct journal_slot slot = {
		.term = entry->term,
		.segment = segment,
		.offset = end - entry->len,
		.len = entry->len,
		.checksum = crc32c(0, entry->data, entry->len),
		.type = entry->type,
	};

	if (!group_accepts_index(group, record->index))
		return -EINVAL;
	group_set_last(group, record->index - 1);
	if (keel_buffer_append(&group->slots, &slot, sizeof(slot)))
		return -ENOMEM;
	group->state.last = record->index;
	group->ticket = journal_ticket(group->journal);
	return 0;
}

int journal_record_apply(struct journal *journal, const struct journal_record *record, uint32_t segment, uint32_t end)
{
	struct journal_group *group = journal_group_find(journal, record->group);

	if (record->type == JOURNAL_RECORD_STATE) {
		if (!group)
			group = group_alloc(journal, record->group);
		if (!group)
			return -ENOMEM;
		group->ticket = journal_ticket(journal);
		group->state_segment = segment;
		group_apply_state(group, &record->state);
		return 0;
	}
	if (group && record->type == JOURNAL_RECORD_ENTRY)
		return group_apply_entry(group, record, segment, end);
	if (group && record->type == JOURNAL_RECORD_REMOVE) {
		journal_group_free(group);
		return 0;
	}
	return -EINVAL;
}

int journal_group_add(struct journal *journal, uint64_t id, const struct journal_state *state)
{
	struct journal_record record = { .type = JOURNAL_RECORD_STATE, .group = id, .state = *state };

	if (journal_group_find(journal, id))
		return -EEXIST;
	if (!journal_state_valid(state) || state->first != state->last + 1)
		return -EINVAL;
	return journal_record_add(journal, &record);
}

int journal_group_update(struct journal_group *group, const struct journal_state *state)
{
	struct journal_record record = { .type = JOURNAL_RECORD_STATE, .group = group->id, .state = *state };

	if (!journal_state_valid(state) || state->first < group->state.first ||
	    (state->last > group->state.last && state->first != state->last + 1))
		return -EINVAL;
	return journal_record_add(group->journal, &record);
}

int journal_group_remove(struct journal_group *group)
{
	struct journal_record record = { .type = JOURNAL_RECORD_REMOVE, .group = group->id };

	return journal_record_add(group->journal, &record);
}

int journal_entry_append(struct journal_group *group, uint64_t index, const struct journal_entry *entry)
{
	struct journal_record record; /* no initializer: 'state' is large and unused */

	if (entry->len > JOURNAL_ENTRY_MAX)
		return -EMSGSIZE;
	if (!group_accepts_index(group, index))
		return -EINVAL;
	record.type = JOURNAL_RECORD_ENTRY;
	record.group = group->id;
	record.index = index;
	record.entry = *entry;
	return journal_record_add(group->journal, &record);
}

bool journal_entry_peek(const struct journal_group *group, uint64_t index, struct journal_entry *entry)
{
	const struct journal_slot *slot = group_slot(group, index);

	if (slot)
		*entry = (struct journal_entry){ .term = slot->term, .len = slot->len, .type = slot->type };
	return slot != NULL;
}

uint64_t journal_entry_term(const struct journal_group *group, uint64_t index)
{
	const struct journal_slot *slot = group_slot(group, index);

	if (slot)
		return slot->term;
	return index == group->state.snapshot_index ? group->state.snapshot_term : 0;
}

static const uint8_t *batch_find(const struct journal_batch *batch, const struct journal_slot *slot)
{
	if (slot->segment != batch->segment || slot->offset < batch->offset ||
	    slot->offset - batch->offset >= batch->data.len)
		return NULL;
	return batch->data.data + (slot->offset - batch->offset);
}

int journal_entry_read(const struct journal_group *group, uint64_t index, struct keel_buffer *out)
{
	const struct journal_slot *slot = group_slot(group, index);
	const struct journal *journal = group->journal;
	const uint8_t *cached;
	int err;

	if (!slot)
		return -ENOENT;
	if (slot->len == 0)
		return 0;
	cached = batch_find(&journal->waiting, slot);
	if (!cached)
		cached = batch_find(&journal->written, slot);
	if (cached)
		return keel_buffer_append(out, cached, slot->len);

	err = keel_buffer_reserve(out, slot->len);
	if (!err)
		err = journal->disk->read(journal->disk, slot->segment, slot->offset, out->data + out->len, slot->len);
	if (err)
		return err;
	if (crc32c(0, out->data + out->len, slot->len) != slot->checksum)
		return -EBADMSG;
	out->len += slot->len;
	return 0;
}
