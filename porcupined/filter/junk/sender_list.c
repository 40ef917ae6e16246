// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/junk/sender_list.h"

#include <errno.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/lib/keel/cursor.h"
#include "tools/lib/keel/utf8.h"

#define ROW_SIZE (SENDER_DIGEST_SIZE + 1)
#define KIND_EXTENDED 0x80u /* in the stored kind: the fields of release 0.6.0 follow the proof */

struct sender_entry *sender_list_find(const struct keel_buffer *list, const struct sender_entry *key)
{
	size_t n;
	struct sender_entry *rows = sender_list_get(list, &n);

	for (size_t i = 0; i < n; i++)
		if (sender_keys_are_equal(&rows[i], key))
			return &rows[i];
	return NULL;
}

void sender_list_remove(struct keel_buffer *list, struct sender_entry *entry)
{
	list->len -= sizeof(*entry);
	memmove(entry, entry + 1, (size_t)(list->data + list->len - (uint8_t *)entry));
}

/* Blocks go first only while they are the majority, so that neither kind of correction can displace the other. */
static unsigned entry_value(const struct sender_entry *entry, bool has_many_blocks)
{
	if (sender_entry_is_typed(entry))
		return 4;
	if (sender_entry_blocks(entry))
		return has_many_blocks ? 0 : 3;
	return entry->is_recipient ? 1 : 2;
}

/* Returns the oldest of the least valuable entries. */
static struct sender_entry *victim_find(const struct keel_buffer *list)
{
	size_t n, blocked = 0, allowed = 0;
	struct sender_entry *rows = sender_list_get(list, &n), *victim = rows;

	for (size_t i = 0; i < n; i++) {
		if (sender_entry_is_typed(&rows[i]))
			continue;
		blocked += sender_entry_blocks(&rows[i]);
		allowed += !sender_entry_blocks(&rows[i]);
	}
	for (size_t i = 1; i < n; i++)
		if (entry_value(&rows[i], blocked > allowed) < entry_value(victim, blocked > allowed))
			victim = &rows[i];
	return victim;
}

bool sender_list_set(struct keel_buffer *list, const struct sender_entry *entry)
{
	struct sender_entry *old = sender_list_find(list, entry), *victim;
	bool is_dropped;

	if (old)
		sender_list_remove(list, old);
	if (entry->state == SENDER_UNLISTED)
		return old;
	keel_buffer_append(list, entry, sizeof(*entry));
	if (list->len <= SENDER_ENTRIES_MAX * sizeof(*entry))
		return true;
	victim = victim_find(list);
	is_dropped = sender_keys_are_equal(victim, entry);
	sender_list_remove(list, victim);
	return !is_dropped;
}

/* ---- the stored form ---- */

bool sender_text_is_valid(const char *text)
{
	const size_t len = strlen(text);

	/* Terminals show these texts, so C0 and C1 controls are refused. */
	for (const uint8_t *at = (const uint8_t *)text; *at; at++)
		if (*at < ' ' || *at == 0x7f || (*at == 0xc2 && at[1] < 0xa0))
			return false;
	return len < SENDER_TEXT_SIZE && keel_is_utf8((const uint8_t *)text, len);
}

static void text_format(struct keel_buffer *value, const char *text)
{
	keel_buffer_putc(value, (char)strlen(text));
	keel_buffer_puts(value, text);
}

static bool entry_is_extended(const struct sender_entry *entry)
{
	return entry->is_recipient || entry->trail.moves || entry->trail.marks[0];
}

static void extension_format(struct keel_buffer *value, const struct sender_entry *entry)
{
	keel_buffer_putc(value, (char)entry->is_recipient);
	keel_buffer_putc(value, (char)entry->trail.moves);
	for (size_t i = 0; i < SENDER_MARKS; i++)
		keel_buffer_le32(value, entry->trail.marks[i]);
	keel_buffer_le64(value, entry->trail.inbox_modseq);
	keel_buffer_le64(value, entry->trail.lsn);
}

static bool extension_parse(struct keel_cursor *cursor, struct sender_entry *entry)
{
	if (keel_cursor_left(cursor) < 2 + sizeof(entry->trail.marks) + 2 * sizeof(uint64_t))
		return false;
	entry->is_recipient = keel_cursor_u8(cursor);
	entry->trail.moves = keel_cursor_u8(cursor);
	for (size_t i = 0; i < SENDER_MARKS; i++)
		entry->trail.marks[i] = keel_cursor_le32(cursor);
	entry->trail.inbox_modseq = keel_cursor_le64(cursor);
	entry->trail.lsn = keel_cursor_le64(cursor);
	return true;
}

int sender_list_format(const struct keel_buffer *list, struct keel_buffer *value)
{
	size_t n;
	const struct sender_entry *rows = sender_list_get(list, &n);

	for (size_t i = 0; i < n; i++) {
		keel_buffer_putc(value, (char)(rows[i].kind | (entry_is_extended(&rows[i]) ? KIND_EXTENDED : 0)));
		keel_buffer_putc(value, (char)rows[i].state);
		keel_buffer_le64(value, rows[i].added);
		text_format(value, rows[i].name);
		text_format(value, rows[i].proof);
		if (entry_is_extended(&rows[i]))
			extension_format(value, &rows[i]);
	}
	return list->failed ?: value->failed;
}

static bool text_parse(struct keel_cursor *cursor, char out[SENDER_TEXT_SIZE])
{
	const uint8_t *len = keel_cursor_take(cursor, 1);

	if (!len || *len >= SENDER_TEXT_SIZE || *len > keel_cursor_left(cursor))
		return false;
	if (*len)
		memcpy(out, keel_cursor_take(cursor, *len), *len);
	out[*len] = '\0';
	return sender_text_is_valid(out);
}

int sender_list_parse(const struct keel_buffer *value, struct keel_buffer *list)
{
	struct keel_cursor cursor;

	for (keel_cursor_init(&cursor, value->data, value->len); keel_cursor_left(&cursor);) {
		const uint8_t kind = keel_cursor_u8(&cursor);
		struct sender_entry entry = { .kind = kind & ~KIND_EXTENDED };

		entry.state = keel_cursor_u8(&cursor);
		entry.added = keel_cursor_le64(&cursor);
		if (entry.kind >= SENDER_KINDS || entry.state > SENDER_FIRM_BLOCK)
			return -EBADMSG;
		if (!text_parse(&cursor, entry.name) || !text_parse(&cursor, entry.proof))
			return -EBADMSG;
		if (kind & KIND_EXTENDED && !extension_parse(&cursor, &entry))
			return -EBADMSG;
		keel_buffer_append(list, &entry, sizeof(entry));
	}
	return list->failed;
}

/* ---- the index ---- */

void sender_entry_digest(const struct sender_entry *entry, uint8_t digest[SENDER_DIGEST_SIZE])
{
	char key[2 * SENDER_TEXT_SIZE + 16];
	const int len = snprintf(key, sizeof(key), "%u\n%s\n%s", entry->kind, entry->name, entry->proof);
	uint8_t whole[SHA256_DIGEST_LENGTH] = { 0 };

	SHA256((const uint8_t *)key, (size_t)len, whole);
	memcpy(digest, whole, SENDER_DIGEST_SIZE);
}

static int digest_compare(const void *a, const void *b)
{
	return memcmp(a, b, SENDER_DIGEST_SIZE);
}

int sender_index_format(const struct keel_buffer *list, struct keel_buffer *index)
{
	size_t n;
	const struct sender_entry *rows = sender_list_get(list, &n);

	for (size_t i = 0; i < n; i++) {
		uint8_t row[ROW_SIZE] = { [SENDER_DIGEST_SIZE] = (uint8_t)rows[i].state };

		sender_entry_digest(&rows[i], row);
		keel_buffer_append(index, row, sizeof(row));
	}
	if (index->len)
		qsort(index->data, index->len / ROW_SIZE, ROW_SIZE, digest_compare);
	return index->failed;
}

enum sender_state sender_index_find(const struct keel_buffer *index, const uint8_t digest[SENDER_DIGEST_SIZE])
{
	const uint8_t *row;

	if (!index->len)
		return SENDER_UNLISTED;
	row = bsearch(digest, index->data, index->len / ROW_SIZE, ROW_SIZE, digest_compare);
	return row ? row[SENDER_DIGEST_SIZE] : SENDER_UNLISTED;
}
