// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Finds the account's messages that duplicate kept ones without sharing their bodies: those that a restore from a backup
 * has added, or that a client has uploaded again. As in restore_match.c, they have the same date, size and bytes.
 */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/admin/backup/restore.h"
#include "porcupined/admin/undelete/undelete.h"
#include "tools/lib/keel/arena.h"
#include "tools/lib/keel/cleanup.h"

enum digest_state { DIGEST_UNREAD, DIGEST_READ, DIGEST_UNREADABLE };

struct candidate {
	const struct store_message *message;
	const struct store_account *owner;
	size_t matched_in; /* 1 + the target of the message that has matched it last */
	uint64_t deleted;  /* of a kept one: Unix seconds */
	enum digest_state state;
	uint8_t digest[STORE_SAVED_DIGEST_SIZE];
};

static int candidate_compare_outline(const void *a, const void *b)
{
	const struct store_message *x = ((const struct candidate *)a)->message;
	const struct store_message *y = ((const struct candidate *)b)->message;

	if (x->date != y->date)
		return x->date < y->date ? -1 : 1;
	return (x->size > y->size) - (x->size < y->size);
}

static int candidate_compare(const void *a, const void *b)
{
	const struct candidate *x = a, *y = b;
	const int order = candidate_compare_outline(a, b);

	return order ? order : memcmp(&x->message->body, &y->message->body, sizeof(x->message->body));
}

/* Sorts the candidates, and leaves one for each body. Returns their number. */
static size_t candidates_sort(struct candidate *rows, size_t n)
{
	size_t unique = 0;

	qsort(rows, n, sizeof(*rows), candidate_compare);
	for (size_t i = 0; i < n; i++)
		if (!unique || candidate_compare(&rows[unique - 1], &rows[i]))
			rows[unique++] = rows[i];
	return unique;
}

static int candidate_read(struct mail *mail, struct candidate *candidate)
{
	int ret;

	if (candidate->state != DIGEST_UNREAD)
		return 0;
	ret = restore_message_digest(mail, candidate->owner, candidate->message, candidate->digest);
	candidate->state = ret ? DIGEST_UNREADABLE : DIGEST_READ;
	/* A message that is gone or damaged is no reason to withhold a kept one. */
	return ret == -ENOENT || ret == -EBADMSG ? 0 : ret;
}

/* The messages of one mailbox match different bodies, so that equal messages come back in their former number. */
static int present_match(struct mail *mail, const struct store_account *account, struct undelete_present *present,
			 struct candidate *kept, size_t n)
{
	struct candidate own = { .message = &present->message, .owner = account };
	struct candidate *other = bsearch(&own, kept, n, sizeof(*kept), candidate_compare_outline);

	if (!other || bsearch(&own, kept, n, sizeof(*kept), candidate_compare))
		return 0;
	while (other > kept && !candidate_compare_outline(&own, other - 1))
		other--;
	for (; other < kept + n && !candidate_compare_outline(&own, other); other++) {
		int ret;

		if (other->matched_in == present->target + 1)
			continue;
		ret = candidate_read(mail, &own);
		if (!ret)
			ret = candidate_read(mail, other);
		if (ret || own.state != DIGEST_READ)
			return ret;
		if (other->state != DIGEST_READ || memcmp(own.digest, other->digest, sizeof(own.digest)) != 0)
			continue;
		other->matched_in = present->target + 1;
		present->message.body = other->message->body;
		break;
	}
	return 0;
}

/* A message that was deleted, restored from a backup and deleted again is kept twice, with two bodies. */
static int entry_match(struct mail *mail, struct undelete_entry *entry, const struct store_account *owner,
		       struct candidate *kept, size_t n, struct store_id *body)
{
	struct candidate own = { .message = &entry->message, .owner = owner };
	struct candidate *other = bsearch(&own, kept, n, sizeof(*kept), candidate_compare_outline);

	while (other && other > kept && !candidate_compare_outline(&own, other - 1))
		other--;
	for (; other && other < kept + n && !candidate_compare_outline(&own, other); other++) {
		int ret;

		if (other->deleted >= entry->label.term.deleted || other->matched_in || !candidate_compare(&own, other))
			continue;
		ret = candidate_read(mail, &own);
		if (!ret)
			ret = candidate_read(mail, other);
		if (ret || own.state != DIGEST_READ)
			return ret;
		if (other->state != DIGEST_READ || memcmp(other->digest, own.digest, sizeof(own.digest)) != 0)
			continue;
		other->matched_in = 1;
		*body = other->message->body;
		break;
	}
	return 0;
}

static size_t candidates_fill(const struct undelete_plan *plan, const struct store_account *owner,
			      struct candidate *kept)
{
	const struct undelete_entry *entries = UNDELETE_ROWS(plan->entries, struct undelete_entry);
	size_t n = 0;

	for (size_t i = 0; i < UNDELETE_COUNT(plan->entries, struct undelete_entry); i++)
		if (entries[i].label.term.deleted >= plan->since)
			kept[n++] = (struct candidate){ &entries[i].message, owner,
							.deleted = entries[i].label.term.deleted };
	return candidates_sort(kept, n);
}

/* Gives each kept message that duplicates an earlier one the body of that. */
static int entries_match(struct mail *mail, struct undelete_plan *plan, const struct store_account *owner,
			 struct candidate *kept)
{
	struct undelete_entry *entries = UNDELETE_ROWS(plan->entries, struct undelete_entry);
	const size_t n_entries = UNDELETE_COUNT(plan->entries, struct undelete_entry);
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena = { NULL };
	struct store_id *bodies = keel_arena_zeroed(&arena, n_entries + 1, sizeof(*bodies));
	const size_t n = candidates_fill(plan, owner, kept);
	int ret = bodies ? 0 : -ENOMEM;

	for (size_t i = 0; !ret && i < n_entries; i++) {
		bodies[i] = entries[i].message.body;
		ret = entry_match(mail, &entries[i], owner, kept, n, &bodies[i]);
	}
	for (size_t i = 0; !ret && i < n_entries; i++)
		entries[i].message.body = bodies[i];
	return ret;
}

int undelete_duplicates_match(const struct admin *admin, const struct store_account *account,
			      struct undelete_plan *plan)
{
	const struct store_account owner = store_hidden_account(STORE_KEPT, account->bucket);
	struct undelete_present *present = UNDELETE_ROWS(plan->present, struct undelete_present);
	const size_t n_entries = UNDELETE_COUNT(plan->entries, struct undelete_entry);
	KEEL_AUTO_FREE struct candidate *kept = calloc(n_entries + 1, sizeof(*kept));
	size_t n;
	int ret;

	if (!kept)
		return -ENOMEM;
	ret = entries_match(admin->mail, plan, &owner, kept);
	n = candidates_fill(plan, &owner, kept);
	for (size_t i = 0; !ret && i < UNDELETE_COUNT(plan->present, struct undelete_present); i++) {
		const bool reports = admin->progress && i % MAIL_MESSAGES_MAX == MAIL_MESSAGES_MAX - 1;

		if (reports && admin->progress(0, 0, admin->arg))
			return -ECANCELED;
		ret = present_match(admin->mail, account, &present[i], kept, n);
	}
	return ret;
}
