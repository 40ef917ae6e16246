// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * After a restore or the loss of a segment, the store may assign UIDs that clients know as other messages. A new
 * UIDVALIDITY for every mailbox makes them discard their caches (RFC 3501 2.3.1.1).
 */
#include "porcupined/store/txn/renew.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#include "porcupined/message/use.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define RECORDS_PER_COMMIT 16384u
#define WAIT_STEP_NS 50000000
#define WAIT_STEPS 60
/* As after a restore, UIDs continue this far ahead, and one further for each second that may be missing. */
#define UID_GAP 100000u
#define UID_GAP_AGE_MAX (1u << 28)

struct renewal {
	struct store *store;
	struct store_txn *txn;
	const struct store_account *account;
	uint32_t now;
	uint32_t uid_gap;  /* not 0: a mailbox that can skip this many UIDs keeps its UIDVALIDITY */
	uint32_t greatest; /* UIDVALIDITY assigned */
	uint64_t mailboxes;
	size_t pending; /* mailboxes in txn */
};

static int renewal_change_mailbox(struct renewal *renewal, const struct store_mailbox *mailbox)
{
	struct store_mailbox renewed = *mailbox;

	if (renewal->uid_gap && mailbox->uidnext <= STORE_IMPORTED_MAX - renewal->uid_gap)
		return txn_mailbox_advance(renewal->txn, renewal->account, &mailbox->id,
					   mailbox->uidnext + renewal->uid_gap);
	renewed.uidvalidity = renewal->now > mailbox->uidvalidity ? renewal->now : mailbox->uidvalidity + 1;
	if (renewed.uidvalidity > renewal->greatest)
		renewal->greatest = renewed.uidvalidity;
	return txn_mailbox_put(renewal->txn, renewal->account, &renewed);
}

struct claims {
	struct message_use_claim *rows;
	size_t n;
};

static int claim_note_subscription(const char *name, void *arg)
{
	const struct claims *claims = arg;

	for (size_t i = 0; i < claims->n; i++)
		claims->rows[i].subscribed |= !strcmp(claims->rows[i].name, name);
	return 0;
}

static int renewal_settle_uses(struct renewal *renewal, const struct store_mailbox *mailboxes, size_t n)
{
	KEEL_AUTO_FREE struct message_use_claim *claims = calloc(n + 1, sizeof(*claims));
	int r;

	if (!claims)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		claims[i] = (struct message_use_claim){ .name = mailboxes[i].name,
							.uses = mailboxes[i].uses,
							.order = mailboxes[i].uses_lsn,
							.had_mail = mailboxes[i].uidnext > 1 };
	r = store_each_subscription(renewal->store, &renewal->account->id, claim_note_subscription,
				    &(struct claims){ claims, n });
	for (size_t i = 0; !r && i < n; i++) {
		const uint32_t use = message_use_settle(claims, n, i);

		if (use)
			r = store_txn_attribute(renewal->txn, renewal->account, &mailboxes[i].id, STORE_ATTRIBUTE_USES,
						use);
	}
	return r;
}

static int mailbox_collect(const struct store_mailbox *mailbox, void *rows)
{
	return keel_buffer_append(rows, mailbox, sizeof(*mailbox));
}

static int renewal_add_account(const struct store_account *account, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer rows = { 0 };
	struct renewal *renewal = arg;
	int r = store_each_mailbox(renewal->store, &account->id, mailbox_collect, &rows);
	const struct store_mailbox *mailboxes = (const void *)rows.data;
	const size_t n = rows.len / sizeof(*mailboxes);

	renewal->account = account;
	if (!r && n && !renewal->txn)
		r = store_txn_new(renewal->store, &renewal->txn);
	if (!r && renewal->uid_gap)
		r = renewal_settle_uses(renewal, mailboxes, n);
	for (size_t i = 0; !r && i < n; i++)
		r = renewal_change_mailbox(renewal, &mailboxes[i]);
	renewal->mailboxes += n;
	renewal->pending += n;
	if (r || renewal->pending < RECORDS_PER_COMMIT)
		return r;
	renewal->pending = 0;
	return store_commit_wait(renewal->store, &renewal->txn);
}

static struct renewal renewal_init(struct store *store)
{
	return (struct renewal){ .store = store, .now = (uint32_t)((store_hlc(store) >> 16) / 1000) };
}

static int renewal_run(struct renewal *renewal)
{
	int r = store_each_account(renewal->store, renewal_add_account, renewal);

	if (!r && renewal->txn)
		r = store_commit_wait(renewal->store, &renewal->txn);
	store_txn_free(&renewal->txn);
	return r;
}

int store_counters_raise(struct store *store, uint64_t since)
{
	struct renewal renewal = renewal_init(store);
	const uint64_t age = renewal.now > since ? renewal.now - since : 0;

	renewal.uid_gap = UID_GAP + (uint32_t)MIN(age, UID_GAP_AGE_MAX);
	return renewal_run(&renewal);
}

int uidvalidity_renew(struct store *store)
{
	struct renewal renewal = renewal_init(store);
	const int r = renewal_run(&renewal);

	if (r)
		return r;
	/* A second restore of the same backup must not arrive at the same values, so the clock has to pass them. */
	for (unsigned i = 0; i < WAIT_STEPS && time(NULL) <= renewal.greatest; i++)
		nanosleep(&(struct timespec){ .tv_nsec = WAIT_STEP_NS }, NULL);
	keel_log(KEEL_LOG_NOTICE, "store: assigned new UIDVALIDITY values", "mailboxes", KEEL_N(renewal.mailboxes),
		 NULL);
	pthread_mutex_lock(&store->manifest.lock);
	store->manifest.renew = false;
	store->manifest.dirty = true;
	pthread_mutex_unlock(&store->manifest.lock);
	return manifest_flush(store);
}
