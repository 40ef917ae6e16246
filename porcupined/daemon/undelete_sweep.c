// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/undelete_sweep.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/store/handover.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define WALK_PAUSED 1

/* ---- accounts ---- */

/* Accounts are visited in order of their addresses, so the kept ones come first. */
static int account_collect(const struct store_account *account, void *accounts)
{
	if ((uint8_t)*account->address > KEPT_ACCOUNT_PREFIX)
		return WALK_PAUSED;
	if (!kept_account_parse(account, &(struct kept_term){ 0 }))
		return 0;
	return keel_buffer_append(accounts, account, sizeof(*account));
}

static int accounts_each(struct store *store,
			 int (*each)(const struct store_account *account, struct kept_term term,
				     const struct store_usage *usage, void *arg),
			 void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer accounts = { 0 };
	int ret = store_each_account(store, account_collect, &accounts);

	if (ret == WALK_PAUSED)
		ret = 0;
	for (size_t at = 0; !ret && at < accounts.len; at += sizeof(struct store_account)) {
		const struct store_account *account = (const void *)(accounts.data + at);
		struct kept_term term = { 0 };
		struct store_usage usage;

		kept_account_parse(account, &term);
		ret = store_usage(store, &account->id, &usage);
		if (!ret)
			ret = each(account, term, &usage, arg);
	}
	return ret;
}

/* ---- erasing ---- */

static bool term_is_due(const struct undelete_sweep *sweep, struct kept_term term)
{
	return term.deleted < sweep->before || kept_term_is_over(term, sweep->period, sweep->now);
}

static int account_sweep(const struct store_account *account, struct kept_term term, const struct store_usage *usage,
			 void *arg)
{
	struct undelete_sweep *sweep = arg;
	int ret;

	if (!term_is_due(sweep, term))
		return 0;
	ret = kept_account_erase(sweep->mail, account);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	sweep->accounts++;
	keel_log(KEEL_LOG_NOTICE, "removed account erased", "address", kept_account_parse(account, &term), "messages",
		 KEEL_N(usage->messages), NULL);
	return 0;
}

/* Due messages of one bucket. */
struct batch {
	const struct undelete_sweep *sweep;
	struct store_message *messages; /* MAIL_MESSAGES_MAX */
	size_t n;
	uint16_t bucket;
};

static int batch_add(const struct store_hidden_entry *entry, void *arg)
{
	const uint16_t bucket = store_hidden_bucket(&entry->message.mailbox);
	struct batch *batch = arg;
	struct kept_label label;

	if (batch->n && bucket != batch->bucket)
		return WALK_PAUSED;
	if (!kept_label_parse(entry->uidl, entry->uidl_len, &label) || !term_is_due(batch->sweep, label.term))
		return 0;
	batch->bucket = bucket;
	batch->messages[batch->n++] = entry->message;
	return batch->n == MAIL_MESSAGES_MAX ? WALK_PAUSED : 0;
}

int undelete_sweep_run(struct undelete_sweep *sweep, struct store *store)
{
	KEEL_AUTO_FREE struct store_message *messages = malloc(MAIL_MESSAGES_MAX * sizeof(*messages));
	struct batch batch = { .sweep = sweep, .messages = messages };

	if (!messages)
		return -ENOMEM;
	for (uint64_t lsn = 0;; lsn = messages[batch.n - 1].lsn) {
		int ret;

		batch.n = 0;
		ret = store_each_hidden(store, STORE_KEPT, batch.bucket, lsn, batch_add, &batch);
		if (ret < 0)
			return ret;
		if (!batch.n)
			return accounts_each(store, account_sweep, sweep);
		ret = kept_messages_erase(sweep->mail, batch.bucket, messages, batch.n);
		if (ret)
			return ret;
		sweep->messages += batch.n;
	}
}

/* ---- measuring ---- */

/* Deletions come in runs, which share a row. */
static int size_add(struct keel_buffer *sizes, struct undelete_size size)
{
	struct undelete_size *last = sizes->len ? (void *)(sizes->data + sizes->len - sizeof(size)) : NULL;

	if (!last || last->deleted != size.deleted)
		return keel_buffer_append(sizes, &size, sizeof(size));
	last->bytes += size.bytes;
	return 0;
}

/* A body is freed only with its last entry, so each counts for its part. */
static int entry_measure(const struct store_hidden_entry *entry, void *sizes)
{
	struct kept_label label;

	if (!kept_label_parse(entry->uidl, entry->uidl_len, &label))
		return 0;
	return size_add(sizes, (struct undelete_size){ label.term.deleted,
						       entry->message.size / (entry->sharers ? entry->sharers : 1) });
}

static int account_measure(const struct store_account *account, struct kept_term term, const struct store_usage *usage,
			   void *sizes)
{
	return size_add(sizes, (struct undelete_size){ term.deleted, usage->octets });
}

int undelete_sizes_collect(struct store *store, struct keel_buffer *sizes)
{
	const int ret = store_each_hidden(store, STORE_KEPT, 0, 0, entry_measure, sizes);

	return ret ? ret : accounts_each(store, account_measure, sizes);
}

static int size_compare(const void *a, const void *b)
{
	const struct undelete_size *x = a, *y = b;

	return (x->deleted > y->deleted) - (x->deleted < y->deleted);
}

uint64_t undelete_sizes_cut(struct keel_buffer *sizes, uint64_t bytes)
{
	struct undelete_size *rows = (void *)sizes->data;
	const size_t n = sizes->len / sizeof(*rows);
	uint64_t sum = 0, before = 0;

	if (n)
		qsort(rows, n, sizeof(*rows), size_compare);
	for (size_t i = 0; i < n && sum < bytes; i++) {
		sum += rows[i].bytes;
		before = rows[i].deleted + 1;
	}
	return before;
}

static int account_count(const struct store_account *account, struct kept_term term, const struct store_usage *usage,
			 void *arg)
{
	struct undelete_total *total = arg;

	total->accounts++;
	total->messages += usage->messages;
	total->bytes += usage->octets;
	return 0;
}

int undelete_total_add(struct store *store, struct undelete_total *total)
{
	struct store_usage usage;
	const int ret = store_hidden_usage(store, STORE_KEPT, &usage);

	if (ret)
		return ret;
	total->messages += usage.messages;
	total->bytes += usage.octets;
	return accounts_each(store, account_count, total);
}
