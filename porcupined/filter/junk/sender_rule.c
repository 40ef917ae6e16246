// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/junk/sender_rule.h"

#define FIRM_MOVES 2u

bool sender_trail_has(const struct sender_trail *trail, uint32_t mark)
{
	for (size_t i = 0; i < SENDER_MARKS; i++)
		if (trail->marks[i] == mark)
			return true;
	return false;
}

/* Many clients both set a keyword and move the message, which is still one opinion. */
static bool correction_is_further_move(const struct sender_entry *old, const struct sender_correction *correction)
{
	if (correction->evidence != SENDER_JUNKED || correction->entry.state == SENDER_UNLISTED)
		return false;
	return old && old->state == SENDER_SOFT_BLOCK &&
	       !sender_trail_has(&old->trail, correction->entry.trail.marks[0]);
}

bool sender_correction_needs_history(const struct keel_buffer *list, const struct sender_correction *correction)
{
	return correction_is_further_move(sender_list_find(list, &correction->entry), correction);
}

static void move_count(struct sender_entry *entry, const struct sender_entry *old, const struct sender_history *history)
{
	const unsigned needed = FIRM_MOVES + (history->read > SENDER_FAMILIAR_READS);
	const unsigned moves = (old->trail.moves ?: 1u) + 1;

	entry->trail.marks[1] = old->trail.marks[0];
	if (!history->is_known || history->has_read_since)
		return;
	entry->trail.moves = (uint8_t)moves;
	if (moves < needed)
		return;
	entry->state = SENDER_FIRM_BLOCK;
	entry->trail = (struct sender_trail){ 0 };
}

static bool list_block(struct keel_buffer *list, const struct sender_entry *old,
		       const struct sender_correction *correction)
{
	struct sender_entry entry = correction->entry;

	entry.trail.moves = 1;
	if (correction_is_further_move(old, correction))
		move_count(&entry, old, &correction->history);
	else if (old && sender_entry_blocks(old))
		return false;
	return sender_list_set(list, &entry);
}

static bool list_allow(struct keel_buffer *list, const struct sender_entry *old,
		       const struct sender_correction *correction)
{
	const uint32_t mark = correction->evidence == SENDER_RESCUED ? correction->entry.trail.marks[0] : 0;
	struct sender_entry entry = correction->entry;

	entry.trail = (struct sender_trail){ .marks = { mark } };
	if (!old || old->state != SENDER_ALLOWED)
		return sender_list_set(list, &entry);
	/* Such an entry only lifts a block. */
	if (entry.state == SENDER_UNLISTED)
		return false;
	if (!old->is_recipient && (!mark || sender_trail_has(&old->trail, mark)))
		return false;
	return sender_list_set(list, &entry);
}

bool sender_list_correct(struct keel_buffer *list, const struct sender_correction *correction)
{
	const struct sender_entry *old = sender_list_find(list, &correction->entry);
	const bool is_blocked = old && sender_entry_blocks(old);

	switch (correction->evidence) {
	case SENDER_JUNKED_AGAIN:
		if (!old || !sender_trail_has(&old->trail, correction->entry.trail.marks[0]))
			return false;
		return list_block(list, old, correction);
	case SENDER_JUNKED:
		return list_block(list, old, correction);
	case SENDER_UNMARKED:
		if (!is_blocked)
			return false;
		return list_allow(list, old, correction);
	case SENDER_ANSWERED_BEFORE:
		if (is_blocked)
			return false;
		return list_allow(list, old, correction);
	default:
		return list_allow(list, old, correction);
	}
}

/* With any proof, since a service may send the address's mail. */
static bool blocks_lift(struct keel_buffer *list, const char *address)
{
	size_t n;
	struct sender_entry *rows = sender_list_get(list, &n);
	bool has_changed = false;

	while (n--) {
		if (rows[n].kind != SENDER_AUTHOR || !sender_entry_blocks(&rows[n]) ||
		    strcmp(rows[n].name, address) != 0)
			continue;
		sender_list_remove(list, &rows[n]);
		has_changed = true;
	}
	return has_changed;
}

bool sender_list_allow_recipient(struct keel_buffer *list, const char *address, uint64_t now)
{
	struct sender_entry entry = {
		.kind = SENDER_AUTHOR, .state = SENDER_ALLOWED, .is_recipient = true, .added = now
	};
	const char *at = strrchr(address, '@');
	bool has_changed;

	if (!at || !sender_text_is_valid(address))
		return false;
	strcpy(entry.name, address);
	strcpy(entry.proof, at + 1);
	has_changed = blocks_lift(list, address);
	if (!sender_list_find(list, &entry))
		has_changed |= sender_list_set(list, &entry);
	return has_changed;
}
