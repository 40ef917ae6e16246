// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Finds the kept drafts that a later revision or the sent message has replaced. IMAP has no command for that: a client
 * appends the successor and expunges the draft. See Documentation/design/restore.md.
 */
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>

#include "porcupined/admin/undelete/undelete.h"
#include "porcupined/message/use.h"
#include "tools/lib/keel/cleanup.h"

#define SAVE_SECONDS 10   /* between the two commands that replace a draft */
#define EDIT_SECONDS 3600 /* between two revisions, if the client expunges at another time */
#define FIELD_BYTES_MAX 160
#define COMPARISONS_MAX 8 /* of one draft's text with others */

enum kind {
	KIND_OTHER,
	KIND_TRASH, /* may be a draft that has no flag to tell it */
	KIND_DRAFT,
	KIND_SENT,
};

struct revision {
	const struct store_message *message;
	struct undelete_entry *entry; /* NULL if the account has the message */
	uint32_t uid;
	enum kind kind;
	bool is_read;
	char id[FIELD_BYTES_MAX], subject[FIELD_BYTES_MAX], to[FIELD_BYTES_MAX];
};

struct history {
	const struct admin *admin;
	const struct store_account *account;
	struct revision *rows; /* by date */
	size_t n;
};

/* ---- collecting ---- */

static uint32_t name_uses(const char *name, uint32_t uses)
{
	uint64_t score;

	return message_use_score(&(struct message_use_claim){ .name = name, .uses = uses }, &score);
}

static uint32_t mailbox_uses(const struct undelete_plan *plan, const struct store_id *id)
{
	const struct undelete_target *live = UNDELETE_ROWS(plan->targets, struct undelete_target);
	const struct undelete_mailbox *deleted = UNDELETE_ROWS(plan->mailboxes, struct undelete_mailbox);

	for (size_t i = 0; i < UNDELETE_COUNT(plan->targets, struct undelete_target); i++)
		if (!memcmp(&live[i].id, id, sizeof(*id)))
			return name_uses(live[i].name, live[i].uses);
	for (size_t i = 0; i < UNDELETE_COUNT(plan->mailboxes, struct undelete_mailbox); i++)
		if (!memcmp(&deleted[i].kept.id, id, sizeof(*id)))
			return name_uses(deleted[i].kept.name, deleted[i].kept.uses);
	return 0;
}

static enum kind kind_find(const struct store_message *message, uint32_t uses)
{
	if (uses & MESSAGE_USE_SENT)
		return KIND_SENT;
	if (uses & MESSAGE_USE_DRAFTS || message->flags & STORE_DRAFT)
		return KIND_DRAFT;
	return uses & MESSAGE_USE_TRASH ? KIND_TRASH : KIND_OTHER;
}

/* A mailbox that was deleted comes back whole. */
static bool revision_is_doubtful(const struct revision *revision)
{
	return revision->entry && revision->kind == KIND_DRAFT && !revision->entry->label.with_mailbox;
}

/* Returns whether one of them is doubtful. */
static bool kept_collect(struct undelete_plan *plan, struct keel_buffer *rows)
{
	struct undelete_entry *entries = UNDELETE_ROWS(plan->entries, struct undelete_entry);
	bool has_doubt = false;
	uint32_t uses = 0;

	for (size_t i = 0; i < UNDELETE_COUNT(plan->entries, struct undelete_entry); i++) {
		struct revision row = { .message = &entries[i].message,
					.entry = &entries[i],
					.uid = entries[i].label.uid };

		if (!i || memcmp(&entries[i - 1].message.id, &row.message->id, sizeof(row.message->id)) != 0)
			uses = mailbox_uses(plan, &row.message->id);
		row.kind = kind_find(row.message, uses);
		has_doubt |= revision_is_doubtful(&row);
		if (row.kind != KIND_OTHER)
			keel_buffer_append(rows, &row, sizeof(row));
	}
	return has_doubt;
}

static void present_collect(const struct undelete_plan *plan, struct keel_buffer *rows)
{
	const struct undelete_present *present = UNDELETE_ROWS(plan->present, struct undelete_present);
	const struct undelete_target *targets = UNDELETE_ROWS(plan->targets, struct undelete_target);
	uint32_t uses = 0;

	for (size_t i = 0; i < UNDELETE_COUNT(plan->present, struct undelete_present); i++) {
		struct revision row = { .message = &present[i].message, .uid = present[i].message.uid };

		if (!i || present[i - 1].target != present[i].target)
			uses = name_uses(targets[present[i].target].name, targets[present[i].target].uses);
		row.kind = kind_find(row.message, uses);
		if (row.kind != KIND_OTHER)
			keel_buffer_append(rows, &row, sizeof(row));
	}
}

/* Within one second, a draft precedes what has become of it, and UIDs order the drafts. */
static int revision_compare(const void *one, const void *other)
{
	const struct revision *a = one, *b = other;

	if (a->message->date != b->message->date)
		return a->message->date < b->message->date ? -1 : 1;
	if ((a->kind == KIND_DRAFT) != (b->kind == KIND_DRAFT))
		return a->kind == KIND_DRAFT ? -1 : 1;
	return (a->uid > b->uid) - (a->uid < b->uid);
}

static int field_copy(const struct keel_buffer *header, const char *name, char out[FIELD_BYTES_MAX])
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer line = { 0 };
	const char *text = undelete_header_field(header, name, &line);

	snprintf(out, FIELD_BYTES_MAX, "%s", text ?: "");
	return text ? 0 : -ENOMEM;
}

static int revision_read(const struct history *history, struct revision *revision)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer header = { 0 };
	const struct admin *admin = history->admin;
	int ret;

	if (revision->is_read)
		return 0;
	revision->is_read = true;
	ret = undelete_header_read(admin->mail, history->account, revision->message, revision->entry, &header);
	/* A message that is gone or damaged is no reason to withhold a kept one. */
	if (ret == -ENOENT || ret == -EBADMSG) {
		revision->kind = KIND_OTHER;
		return 0;
	}
	if (!ret)
		ret = field_copy(&header, "Message-ID", revision->id);
	if (!ret)
		ret = field_copy(&header, "Subject", revision->subject);
	return ret ? ret : field_copy(&header, "To", revision->to);
}

/* ---- the signs of a successor ---- */

static bool time_is_within(uint64_t time, uint64_t first, uint64_t seconds)
{
	return time >= first && time - first <= seconds;
}

static bool arrives_with_deletion(const struct revision *draft, const struct revision *other)
{
	return time_is_within(other->message->date + SAVE_SECONDS, draft->entry->label.term.deleted, 2 * SAVE_SECONDS);
}

static bool arrives_while_editing(const struct revision *draft, const struct revision *other)
{
	const uint64_t date = other->message->date;

	return time_is_within(date, draft->message->date, EDIT_SECONDS) || arrives_with_deletion(draft, other) ||
	       time_is_within(date, draft->entry->label.term.deleted, EDIT_SECONDS);
}

static bool has_same_id(const struct revision *draft, const struct revision *other)
{
	return *draft->id && !strcmp(draft->id, other->id);
}

static bool byte_is_in_word(char byte)
{
	return (unsigned char)byte >= 0x80 || isalnum((unsigned char)byte);
}

/* Advances *at to the end of the next word, and returns its length, or 0 if there is none. */
static size_t word_next(const char **at, const char *end)
{
	const char *start;

	while (*at < end && !byte_is_in_word(**at))
		++*at;
	for (start = *at; *at < end && byte_is_in_word(**at);)
		++*at;
	return (size_t)(*at - start);
}

/* Whether each word of the draft begins a word of the text, in order. Typing on, wrapping and quoting preserve that. */
static bool words_are_kept(const char *draft, size_t draft_len, const char *text, size_t text_len)
{
	const char *draft_end = draft + draft_len, *text_end = text + text_len;

	for (size_t len, other; (len = word_next(&draft, draft_end));) {
		do
			other = word_next(&text, text_end);
		while (other && (other < len || memcmp(text - other, draft - len, len) != 0));
		if (!other)
			return false;
	}
	return true;
}

static bool heading_is_kept(const struct revision *draft, const struct revision *other)
{
	return words_are_kept(draft->subject, strlen(draft->subject), other->subject, strlen(other->subject)) &&
	       words_are_kept(draft->to, strlen(draft->to), other->to, strlen(other->to));
}

/* Returns 1 if the other message has all of the draft's content, 0 if that is not certain, or -errno. */
static int content_is_kept(const struct history *history, const struct revision *draft, const struct revision *other)
{
	KEEL_CLEANUP(undelete_text_exit) struct undelete_text early = { 0 }, late = { 0 };
	struct mail *mail = history->admin->mail;
	int ret = undelete_text_read(mail, history->account, draft->message, true, &early);

	if (!ret && early.is_whole)
		ret = undelete_text_read(mail, history->account, other->message, other->entry, &late);
	if (ret || !early.is_whole)
		return ret == -ENOENT || ret == -EBADMSG ? 0 : ret;
	if (!keel_buffer_text(&early.bytes) || !keel_buffer_text(&late.bytes))
		return -ENOMEM;
	return words_are_kept(keel_buffer_text(&early.bytes), early.bytes.len, keel_buffer_text(&late.bytes),
			      late.bytes.len);
}

static int successor_find(const struct history *history, struct revision *draft)
{
	unsigned comparisons = 0;

	for (struct revision *other = draft + 1; other < history->rows + history->n; other++) {
		int ret;

		if (!arrives_while_editing(draft, other))
			continue;
		/* A copy of the draft is the draft itself, on its way to Trash. */
		if (!memcmp(&draft->message->body, &other->message->body, sizeof(other->message->body)))
			continue;
		ret = revision_read(history, draft);
		if (!ret)
			ret = revision_read(history, other);
		if (ret || draft->kind == KIND_OTHER)
			return ret;
		if (other->kind == KIND_OTHER)
			continue;
		if (has_same_id(draft, other))
			ret = 1;
		else if (other->kind != KIND_TRASH && heading_is_kept(draft, other) && comparisons++ < COMPARISONS_MAX)
			ret = content_is_kept(history, draft, other);
		draft->entry->is_replaced = ret > 0;
		if (ret)
			return ret < 0 ? ret : 0;
	}
	return 0;
}

int undelete_drafts_match(const struct admin *admin, const struct store_account *account, struct undelete_plan *plan)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer rows = { 0 };
	struct history history = { .admin = admin, .account = account };
	int ret = 0;

	if (!kept_collect(plan, &rows))
		return rows.failed;
	present_collect(plan, &rows);
	if (rows.failed)
		return rows.failed;
	history.rows = UNDELETE_ROWS(rows, struct revision);
	history.n = UNDELETE_COUNT(rows, struct revision);
	qsort(history.rows, history.n, sizeof(*history.rows), revision_compare);
	for (struct revision *row = history.rows; !ret && row < history.rows + history.n; row++)
		if (revision_is_doubtful(row))
			ret = successor_find(&history, row);
	return ret;
}
