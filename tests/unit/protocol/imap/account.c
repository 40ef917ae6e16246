// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/protocol/imap/account.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static const char *const system_flags[] = { "\\Seen", "\\Answered", "\\Flagged", "\\Deleted", "\\Draft" };

void account_tell(struct account *a, enum imap_change_kind kind, const struct account_message *one)
{
	if (one ? a->open != one->mailbox : a->open == ACCOUNT_MAILBOXES)
		return;
	if (a->changed == ACCOUNT_CHANGES) {
		a->overflow = true;
		return;
	}
	a->changes[a->changed] = (struct imap_change){ .kind = kind };
	if (one)
		a->changes[a->changed].message = one->m;
	a->changed++;
}

/* ---- the store ---------------------------------------------------------------------------------------------- */

void account_init(struct account *a)
{
	memset(a, 0, offsetof(struct account, messages));
	a->count = a->used = a->changed = a->piece = a->calls = 0;
	memset(a->subscriptions, 0, sizeof(a->subscriptions));
	memset(a->keywords, 0, sizeof(a->keywords));
	a->modseq = a->limit = a->uidvalidity = 0;
	a->open = ACCOUNT_MAILBOXES;
	a->overflow = a->has_body = false;
	a->reading = NULL;
	a->fails[0] = '\0';
	a->broken = NULL;
	account_add_mailbox(a, "INBOX");
}

size_t account_add_mailbox(struct account *a, const char *name)
{
	size_t i = 0;

	while (i < ACCOUNT_MAILBOXES && *a->mailboxes[i].name)
		i++;
	if (i == ACCOUNT_MAILBOXES)
		abort();
	a->mailboxes[i] = (struct account_mailbox){
		.uidvalidity = ++a->uidvalidity, .uidnext = 1, .highestmodseq = 1, .first_recent = UINT32_MAX
	};
	strcpy(a->mailboxes[i].name, name);
	return i;
}

void account_touch(struct account *a, struct account_message *one)
{
	one->m.modseq = a->mailboxes[one->mailbox].highestmodseq = ++a->modseq;
}

struct imap_message *account_add_message(struct account *a, size_t mailbox, size_t at)
{
	struct account_message *one = &a->messages[a->count++];

	if (a->count == ACCOUNT_MESSAGES)
		abort();
	*one = (struct account_message){ .m = { .key = a->count,
						.date = ACCOUNT_DATE,
						.size = a->used - at,
						.uid = a->mailboxes[mailbox].uidnext++ },
					 .mailbox = mailbox,
					 .at = at };
	account_touch(a, one);
	return &one->m;
}

int account_add_keyword(struct account *a, const char *name, unsigned *index)
{
	for (unsigned i = 0; i < IMAP_KEYWORDS; i++) {
		if (!*a->keywords[i])
			strcpy(a->keywords[i], name);
		if (!strcasecmp(a->keywords[i], name)) {
			*index = i;
			return 0;
		}
	}
	return -ENOSPC;
}

uint32_t account_flags(struct account *a, const char *names)
{
	uint32_t flags = 0;
	char name[IMAP_KEYWORD_MAX];
	unsigned index;
	int n;

	for (; sscanf(names, " %63s%n", name, &n) == 1; names += n) {
		for (index = 0; index < 5 && strcmp(name, system_flags[index]) != 0;)
			index++;
		if (index < 5)
			flags |= 1u << index;
		else if (!account_add_keyword(a, name, &index) && index < IMAP_FLAG_KEYWORDS)
			flags |= (uint32_t)IMAP_KEYWORD_FIRST << index;
	}
	return flags;
}

struct account_message *account_find(struct account *a, uint64_t key)
{
	struct account_message *one = key && key <= a->count ? &a->messages[key - 1] : NULL;

	return one && !one->gone && one->mailbox == a->open ? one : NULL;
}

static struct account_message *by_uid(struct account *a, uint32_t uid)
{
	for (size_t i = 0; i < a->count; i++)
		if (a->messages[i].mailbox == a->open && a->messages[i].m.uid == uid)
			return &a->messages[i];
	abort();
}

void account_set_flags(struct account *a, uint32_t uid, uint32_t flags)
{
	struct account_message *one = by_uid(a, uid);

	one->m.flags = flags;
	account_touch(a, one);
	account_tell(a, IMAP_FLAGS, one);
}

void account_arrive(struct account *a, size_t at)
{
	account_add_message(a, a->open, at);
	account_tell(a, IMAP_ARRIVED, &a->messages[a->count - 1]);
}

void account_drop(struct account *a, struct account_message *one)
{
	one->gone = true;
	account_touch(a, one);
	account_tell(a, IMAP_EXPUNGED, one);
}

void account_expunge(struct account *a, uint32_t uid)
{
	account_drop(a, by_uid(a, uid));
}

void account_remove(struct account *a, size_t i)
{
	for (size_t k = 0; k < a->count; k++)
		if (a->messages[k].mailbox == i)
			a->messages[k].gone = true;
	a->mailboxes[i].name[0] = '\0';
	if (a->open == i)
		account_tell(a, IMAP_REMOVED, NULL);
}

void account_remove_open(struct account *a)
{
	account_remove(a, a->open);
}

struct imap_mailbox account_describe(const struct account *a, size_t i)
{
	const struct account_mailbox *box = &a->mailboxes[i];
	struct imap_mailbox m = { .id = { (uint8_t)(i + 1) },
				  .uidvalidity = box->uidvalidity,
				  .uidnext = box->uidnext,
				  .highestmodseq = box->highestmodseq,
				  .first_recent = box->first_recent,
				  .uses = box->uses,
				  .uses_order = box->uidvalidity };

	strcpy(m.name, box->name);
	for (size_t k = 0; k < a->count; k++) {
		const struct account_message *one = &a->messages[k];

		if (one->mailbox != i || one->gone)
			continue;
		m.messages++;
		m.octets += one->m.size;
		m.unseen += !(one->m.flags & IMAP_SEEN);
		m.deleted += !!(one->m.flags & IMAP_DELETED);
	}
	return m;
}

bool account_rename(struct account *a, const char *from, const char *to)
{
	const size_t n = strlen(from);
	bool found = false;

	if (!strcmp(from, "INBOX")) {
		const size_t into = account_add_mailbox(a, to);

		for (size_t i = 0; i < a->count; i++)
			if (!a->messages[i].mailbox && !a->messages[i].gone) {
				struct imap_message *made = account_add_message(a, into, a->messages[i].at);

				made->size = a->messages[i].m.size;
				account_drop(a, &a->messages[i]);
			}
		return true;
	}
	for (size_t i = 0; i < ACCOUNT_MAILBOXES; i++) {
		char *name = a->mailboxes[i].name, rest[IMAP_NAME_MAX];

		if (strncmp(name, from, n) != 0 || (name[n] && name[n] != IMAP_DELIMITER))
			continue;
		strcpy(rest, name + n);
		snprintf(name, IMAP_NAME_MAX, "%.500s%.500s", to, rest);
		found = true;
	}
	return found;
}
