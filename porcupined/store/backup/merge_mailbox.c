// SPDX-License-Identifier: GPL-2.0-or-later
/* The mailboxes of the accounts that get hand-overs in a merge, which has no index. Records come in any order. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "porcupined/message/use.h"
#include "porcupined/store/backup/merge.h"
#include "porcupined/store/txn/filing.h"

static struct merge_mailbox *mailboxes_get(const struct merge_recipient *recipient, size_t *n)
{
	*n = recipient->mailboxes.len / sizeof(struct merge_mailbox);
	return (void *)recipient->mailboxes.data;
}

/* Adds the mailbox if it is new. Returns NULL if out of memory. */
static struct merge_mailbox *mailbox_get(struct merge_recipient *recipient, const struct store_id *id)
{
	size_t n;
	struct merge_mailbox *mailboxes = mailboxes_get(recipient, &n);

	for (size_t i = 0; i < n; i++)
		if (!memcmp(&mailboxes[i].id, id, sizeof(*id)))
			return &mailboxes[i];
	if (keel_buffer_append(&recipient->mailboxes, &(struct merge_mailbox){ .id = *id }, sizeof(*mailboxes)))
		return NULL;
	mailboxes = mailboxes_get(recipient, &n);
	return &mailboxes[n - 1];
}

static void number_raise(uint32_t *number, uint32_t value)
{
	if (value > *number)
		*number = value;
}

static int entry_note(struct merge_recipient *recipient, const struct record *record, const uint8_t *payload)
{
	struct merge_mailbox *mailbox;
	struct record_entry entry;

	if (record_get_entry(payload, record->length, &entry))
		return -EBADMSG;
	mailbox = mailbox_get(recipient, &entry.mailbox);
	if (!mailbox)
		return -ENOMEM;
	number_raise(&mailbox->last_uid, entry.uid);
	return 0;
}

/* A malformed record is left to the building of the index, which reports it. */
static int mailbox_note(struct merge_recipient *recipient, const struct record *record, const uint8_t *payload)
{
	struct merge_mailbox *mailbox = mailbox_get(recipient, &record->object);
	struct record_attribute attribute;
	struct record_counter counter;
	struct record_mailbox named;
	uint32_t uidvalidity;

	if (!mailbox)
		return -ENOMEM;
	if (record->type == RECORD_MAILBOX && !record_get_mailbox(payload, record->length, &named)) {
		number_raise(&recipient->uidvalidity, named.uidvalidity);
		if (record->lsn < mailbox->name_lsn)
			return 0;
		mailbox->name_lsn = record->lsn;
		snprintf(mailbox->name, sizeof(mailbox->name), "%.*s", named.name.len, named.name.at);
	}
	if (record->type == RECORD_MAILBOX_REMOVED &&
	    !record_get_mailbox_removed(payload, record->length, &uidvalidity)) {
		number_raise(&recipient->uidvalidity, uidvalidity);
		mailbox->removed = true;
	}
	if (record->type == RECORD_COUNTER && !record_get_counter(payload, record->length, &counter)) {
		number_raise(&recipient->uidvalidity, counter.uidvalidity);
		number_raise(&mailbox->last_uid, counter.uidnext ? counter.uidnext - 1 : 0);
	}
	if (record->type != RECORD_ATTRIBUTE || record_get_attribute(payload, record->length, &attribute))
		return 0;
	if (attribute.kind == STORE_ATTRIBUTE_USES && record->lsn > mailbox->uses_lsn) {
		mailbox->uses = attribute.value;
		mailbox->uses_lsn = record->lsn;
	}
	return 0;
}

static int keyword_note(struct merge_recipient *recipient, const struct record *record, const uint8_t *payload)
{
	struct record_keyword keyword;

	if (record_get_keyword(payload, record->length, &keyword) || keyword.index >= STORE_KEYWORDS)
		return 0;
	if (!recipient->keywords)
		recipient->keywords = calloc(STORE_KEYWORDS, sizeof(*recipient->keywords));
	if (!recipient->keywords)
		return -ENOMEM;
	snprintf(recipient->keywords[keyword.index], STORE_KEYWORD_MAX, "%.*s", keyword.name.len, keyword.name.at);
	return 0;
}

int merge_mailbox_note(struct merge_survey *survey, const struct record *record, const uint8_t *payload)
{
	struct merge_recipient *recipient = merge_recipient_find(survey, &record->account);

	if (!recipient)
		return 0;
	switch (record->type) {
	case RECORD_ENTRY:
		return entry_note(recipient, record, payload);
	case RECORD_MAILBOX:
	case RECORD_MAILBOX_REMOVED:
	case RECORD_COUNTER:
	case RECORD_ATTRIBUTE:
		return mailbox_note(recipient, record, payload);
	case RECORD_KEYWORD:
		return keyword_note(recipient, record, payload);
	default:
		return 0;
	}
}

static bool mailbox_exists(const struct merge_mailbox *mailbox)
{
	return mailbox->name_lsn && !mailbox->removed;
}

struct merge_mailbox *merge_mailbox_find(const struct merge_recipient *recipient, const struct record_text *name)
{
	size_t n;
	struct merge_mailbox *mailbox = mailboxes_get(recipient, &n);

	for (; n; mailbox++, n--)
		if (mailbox_exists(mailbox) && strlen(mailbox->name) == name->len &&
		    !memcmp(mailbox->name, name->at, name->len))
			return mailbox;
	return NULL;
}

static struct merge_mailbox *mailbox_find_use(const struct merge_recipient *recipient, uint32_t use)
{
	struct merge_mailbox *best = NULL;
	uint64_t top = 0, score;
	size_t n;
	struct merge_mailbox *mailbox = mailboxes_get(recipient, &n);

	for (; n; mailbox++, n--) {
		const struct message_use_claim claim = { mailbox->name, mailbox->uses, mailbox->uses_lsn,
							 .had_mail = mailbox->last_uid > 0 };

		if (!mailbox_exists(mailbox) || !(message_use_score(&claim, &score) & use))
			continue;
		if (best && score <= top)
			continue;
		best = mailbox;
		top = score;
	}
	return best;
}

struct merge_mailbox *merge_mailbox_choose(const struct merge_recipient *recipient, const struct filing *filing)
{
	uint8_t buffer[FILING_DECODED_SIZE];
	struct merge_mailbox *mailbox = NULL;
	struct record_text decoded;

	for (uint32_t uses = filing->uses; !mailbox && uses; uses &= uses - 1)
		mailbox = mailbox_find_use(recipient, uses & -uses);
	if (mailbox || !filing->mailbox.len)
		return mailbox;
	mailbox = merge_mailbox_find(recipient, &filing->mailbox);
	if (mailbox)
		return mailbox;
	decoded = filing_name_decode(&filing->mailbox, buffer);
	return decoded.len ? merge_mailbox_find(recipient, &decoded) : NULL;
}

uint32_t merge_keyword_find(const struct merge_recipient *recipient, const struct record_text *name, bool *fresh)
{
	uint32_t unused = recipient->keywords ? STORE_KEYWORDS : 0;

	*fresh = false;
	for (uint32_t i = 0; recipient->keywords && i < STORE_KEYWORDS; i++) {
		const char *known = recipient->keywords[i];

		if (strlen(known) == name->len && !strncasecmp(known, name->at, name->len))
			return i;
		if (!*known && i < unused)
			unused = i;
	}
	*fresh = true;
	return unused;
}
