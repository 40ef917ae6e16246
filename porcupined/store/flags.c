/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Changes of flags: read, changed and written under a lock of the account, so that none undoes another's.
 * On a replica they are commands, which the commit thread evaluates. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/store/command.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"

#define AT_ONCE 4096u /* messages in one transaction: the lock is held for all of them, the commit thread is not */

struct change {
	enum store_change how;
	uint32_t flags;
	const struct store_keyword_set *keywords; /* NULL = empty */
	uint64_t unchanged_since;
};

static uint32_t changed(const struct change *c, uint32_t was)
{
	const uint32_t mine = c->flags & ~STORE_NOTE;

	return c->how == STORE_REPLACE ? mine | (was & STORE_NOTE) : c->how == STORE_ADD ? was | mine : was & ~mine;
}

/* Computes the message's new keyword set. Returns 1 if that differs from the stored one, 0 if not, or -errno. */
static int keywords_change(struct store *store, const struct change *c, const struct store_message *message,
			   struct store_message_extras *extras)
{
	bool differs = false;
	int r = 0;

	memset(&extras->keywords, 0, sizeof(extras->keywords));
	if (message->keyword_digest)
		r = store_message_extras(store, &message->mailbox, message->lsn, extras);
	else if (!c->keywords)
		return 0;
	for (size_t i = 0; !r && i < sizeof(extras->keywords.bits); i++) {
		const uint8_t was = extras->keywords.bits[i], given = c->keywords ? c->keywords->bits[i] : 0;

		extras->keywords.bits[i] = c->how == STORE_REPLACE ? given
					   : c->how == STORE_ADD   ? was | given
								   : was & ~given;
		differs |= extras->keywords.bits[i] != was;
	}
	return r ? r : differs;
}

/* Reads one message into now, and adds its new flags to txn if they differ. */
static int change_evaluate(struct store_txn *txn, const struct store_account *account, const struct store_id *mailbox,
			   uint64_t lsn, const struct change *c, struct store_message *now, uint8_t *outcome)
{
	struct store_message_extras extras;
	int r = store_message_find(txn->store, mailbox, lsn, now);

	if (!r)
		r = keywords_change(txn->store, c, now, &extras);
	*outcome = STORE_GONE;
	if (r < 0)
		return r == -ENOENT ? 0 : r;
	now->previous_digest = now->keyword_digest;
	*outcome = now->modseq > c->unchanged_since             ? STORE_MODIFIED
		   : !r && changed(c, now->flags) == now->flags ? STORE_UNCHANGED
								: STORE_CHANGED;
	return *outcome == STORE_CHANGED ? txn_flags_put(txn, account, now, changed(c, now->flags), &extras.keywords)
					 : 0;
}

/* Adds the message's expunge to txn if it has all of flags. */
static int purge_evaluate(struct store_txn *txn, const struct store_account *account, const struct store_id *mailbox,
			  uint64_t lsn, uint32_t flags, uint8_t *outcome)
{
	struct store_message now;
	const int r = store_message_find(txn->store, mailbox, lsn, &now);

	*outcome = r ? STORE_GONE : (now.flags & flags) == flags ? STORE_CHANGED : STORE_UNCHANGED;
	if (r)
		return r == -ENOENT ? 0 : r;
	return *outcome == STORE_CHANGED ? store_txn_expunge(txn, account, &now) : 0;
}

int flags_evaluate(struct store *store, struct store_txn *t)
{
	const struct txn_change *change = t->change;
	const struct change c = { change->how, change->flags, &change->keywords, change->unchanged_since };
	const struct store_account account = { .id = change->account, .bucket = change->bucket };
	int r = store_barrier(store);

	for (size_t i = 0; !r && i < change->n; i++) {
		const struct store_id *mailbox = &change->targets[i].mailbox;
		const uint64_t lsn = change->targets[i].lsn;
		struct store_message now;
		uint8_t outcome;
		size_t n;

		r = change->purge ? purge_evaluate(t, &account, mailbox, lsn, c.flags, &outcome)
				  : change_evaluate(t, &account, mailbox, lsn, &c, &now, &outcome);
		if (change->outcomes)
			change->outcomes[i] = outcome;
		if (r || change->purge || outcome == STORE_GONE || i >= t->report_room)
			continue;
		t->report[i] = now;
		if (outcome == STORE_CHANGED) {
			struct txn_record *rows = txn_records(t, &n);

			rows[n - 1].expected = i;
		}
	}
	return r;
}

/* Proposes a change in batches. updated and outcomes are NULL for a purge. */
static int change_propose(struct store *store, const struct store_account *account,
			  const struct store_message *messages, size_t n, const struct store_command_change *change,
			  struct store_message *updated, uint8_t *outcomes)
{
	const size_t most = n < STORE_COMMAND_MESSAGES_MAX ? n : STORE_COMMAND_MESSAGES_MAX;
	KEEL_AUTO_FREE struct store_message *now = updated && n ? calloc(most, sizeof(*now)) : NULL;
	uint8_t got[STORE_COMMAND_MESSAGES_MAX];

	if (updated && n && !now)
		return -ENOMEM;
	for (size_t at = 0; at < n; at += most) {
		const size_t count = n - at < most ? n - at : most;
		const int r = replica_propose_change(store, account, messages + at, count, change, now, got);

		/* Earlier batches stay, so the failure is not one without effect. */
		if (r)
			return at && r == -EAGAIN ? -ETIMEDOUT : r;
		for (size_t i = 0; updated && i < count; i++) {
			outcomes[at + i] = got[i];
			if (got[i] != STORE_GONE)
				updated[at + i] = now[i];
		}
	}
	return 0;
}

/* Some messages in one transaction. */
static int change_some(struct store *store, const struct store_account *account, struct store_message *messages,
		       size_t n, const struct change *c, uint8_t *outcomes)
{
	KEEL_AUTO_FREE struct store_message *now = calloc(2 * n, sizeof(*now));
	struct store_message *became = now + n;
	uint8_t got[AT_ONCE];
	struct store_txn *txn;
	size_t n_became = 0;
	int r = now ? store_txn_new(store, &txn) : -ENOMEM;

	if (r)
		return r;
	for (size_t i = 0; !r && i < n; i++)
		r = change_evaluate(txn, account, &messages[i].mailbox, messages[i].lsn, c, &now[i], &got[i]);
	if (r) {
		store_txn_free(&txn);
		return r;
	}
	store_txn_report(txn, became, n);
	r = store_commit_wait(store, &txn);
	if (r)
		return r;
	for (size_t i = 0; i < n; i++) {
		if (got[i] == STORE_CHANGED) {
			now[i].flags = became[n_became].flags;
			now[i].keyword_digest = became[n_became].keyword_digest;
			now[i].modseq = became[n_became++].modseq;
		}
		if (got[i] != STORE_GONE)
			messages[i] = now[i];
		outcomes[i] = got[i];
	}
	return 0;
}

static pthread_mutex_t *lock_of(struct store *store, const struct store_account *account)
{
	uint64_t h;

	memcpy(&h, account->id.octet, sizeof(h)); /* ids are random */
	return &store->lock_flags[h & (FLAG_LOCKS - 1)];
}

int store_change_flags(struct store *store, const struct store_account *account, struct store_message *messages,
		       size_t n, enum store_change how, uint32_t flags, uint64_t unchanged_since, uint8_t *outcomes)
{
	return store_change_keywords(store, account, messages, n, how, flags, NULL, unchanged_since, outcomes);
}

int store_change_keywords(struct store *store, const struct store_account *account, struct store_message *messages,
			  size_t n, enum store_change how, uint32_t flags, const struct store_keyword_set *keywords,
			  uint64_t unchanged_since, uint8_t *outcomes)
{
	const struct change c = { how, flags, keywords, unchanged_since };
	pthread_mutex_t *lock = lock_of(store, account);
	int r;

	if (store->proposer)
		return change_propose(store, account, messages, n,
				      &(struct store_command_change){ false, how, flags, keywords, unchanged_since },
				      messages, outcomes);
	pthread_mutex_lock(lock);
	r = store_barrier(store); /* a caller may know messages that the rows do not have yet */
	for (size_t at = 0; !r && at < n; at += AT_ONCE)
		r = change_some(store, account, messages + at, n - at < AT_ONCE ? n - at : AT_ONCE, &c, outcomes + at);
	pthread_mutex_unlock(lock);
	return r;
}

static int expunge_some(struct store *store, const struct store_account *account, const struct store_message *messages,
			size_t n, uint32_t flags)
{
	struct store_txn *txn;
	int r = store_txn_new(store, &txn);

	if (r)
		return r;
	for (size_t i = 0; !r && i < n; i++) {
		uint8_t outcome;

		r = purge_evaluate(txn, account, &messages[i].mailbox, messages[i].lsn, flags, &outcome);
	}
	if (!r)
		return store_commit_wait(store, &txn);
	store_txn_free(&txn);
	return r;
}

int store_expunge_flagged(struct store *store, const struct store_account *account,
			  const struct store_message *messages, size_t n, uint32_t flags)
{
	pthread_mutex_t *lock = lock_of(store, account);
	int r;

	if (store->proposer)
		return change_propose(store, account, messages, n,
				      &(struct store_command_change){ .purge = true, .flags = flags }, NULL, NULL);
	pthread_mutex_lock(lock);
	r = store_barrier(store);
	for (size_t at = 0; !r && at < n; at += AT_ONCE)
		r = expunge_some(store, account, messages + at, n - at < AT_ONCE ? n - at : AT_ONCE, flags);
	pthread_mutex_unlock(lock);
	return r;
}
