// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The check of holds against references. A first look at the other shard needs no barrier. Only a suspect is examined
 * with barriers, in the order of a fragment's life, so that mail in flight is never reported.
 */
#include <errno.h>
#include <inttypes.h>

#include "porcupined/cluster/handover/plan.h"
#include "porcupined/cluster/handover/state.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"

#define CHECK_SLICE 1024u

struct fragment {
	struct store_reference hold;
	uint16_t home;
	uint16_t outbox; /* known only at the holder */
};

struct check {
	struct mail *mail;
	enum store_hidden kind;
	uint16_t bucket; /* with lsn, the last entry that was seen */
	uint64_t lsn;
	size_t n;
	struct fragment fragments[CHECK_SLICE];
};

static int check_visit(const struct store_hidden_entry *entry, void *arg)
{
	struct check *check = arg;
	struct fragment *fragment = &check->fragments[check->n];
	struct handover_label label;

	check->bucket = store_hidden_bucket(&entry->message.mailbox);
	check->lsn = entry->message.lsn;
	if (check->kind == STORE_REFERENCES)
		*fragment = (struct fragment){ store_reference_of(&entry->message.body), check->bucket };
	else if (handover_label_parse(&label, entry->delivered_to, entry->delivered_to_len))
		*fragment = (struct fragment){ { check->bucket, check->lsn }, label.bucket, label.peer };
	else
		return -EBADMSG;
	return ++check->n == CHECK_SLICE;
}

/* These two return a count or -errno. */
static int64_t entry_count(struct mail *mail, enum store_hidden kind, uint16_t bucket, uint64_t lsn, bool exact)
{
	const struct store_account account = store_hidden_account(kind, bucket);
	struct mail_list list = { { .synced = !exact }, MAIL_LIST_BETWEEN, &account,
				  account.id,           .since = lsn,      .until = lsn };

	if (mail_list(mail, &list) == MAIL_DONE)
		return (int64_t)list.n;
	return list.call.error == -EBUSY ? 0 : list.call.error;
}

static int64_t sharer_count(struct mail *mail, const struct fragment *fragment, bool exact)
{
	const struct store_account account = store_hidden_account(STORE_REFERENCES, fragment->home);
	struct mail_list list = {
		{ .synced = !exact }, MAIL_LIST_SHARERS, &account, store_reference_id(fragment->hold)
	};

	return mail_list(mail, &list) == MAIL_DONE ? (int64_t)list.n : list.call.error;
}

/* These two return 1 for a fault, 0, or -errno. */
static int hold_is_leaked(struct mail *mail, const struct fragment *fragment)
{
	int64_t n = sharer_count(mail, fragment, false);

	if (!n)
		n = entry_count(mail, STORE_OUTBOX, fragment->outbox, fragment->hold.lsn + 1, true);
	if (!n)
		n = sharer_count(mail, fragment, true);
	if (n)
		return n < 0 ? (int)n : 0;
	return (int)entry_count(mail, STORE_HOLDS, fragment->hold.bucket, fragment->hold.lsn, true);
}

static int reference_is_dangling(struct mail *mail, const struct fragment *fragment)
{
	int64_t n = entry_count(mail, STORE_HOLDS, fragment->hold.bucket, fragment->hold.lsn, false);

	if (!n)
		n = entry_count(mail, STORE_HOLDS, fragment->hold.bucket, fragment->hold.lsn, true);
	if (n)
		return n < 0 ? (int)n : 0;
	n = sharer_count(mail, fragment, true);
	return n < 0 ? (int)n : n > 1;
}

static int check_slice(const struct check *check, struct keel_buffer *report, struct handover_findings *findings)
{
	const bool holds = check->kind == STORE_HOLDS;

	for (size_t i = 0; i < check->n; i++) {
		const struct fragment *fragment = &check->fragments[i];
		const int ret = (holds ? hold_is_leaked : reference_is_dangling)(check->mail, fragment);

		if (ret < 0)
			return ret;
		++*(holds ? &findings->holds : &findings->references);
		if (!ret)
			continue;
		++*(holds ? &findings->leaked : &findings->dangling);
		keel_count(holds ? &node_metric.leaked : &node_metric.dangling);
		keel_buffer_printf(report,
				   holds ? "bucket %u holds body %" PRIu64
					   " for bucket %u, which does not refer to it\n"
					 : "bucket %u lacks body %" PRIu64 ", to which a message of bucket %u refers\n",
				   fragment->hold.bucket, fragment->hold.lsn, fragment->home);
	}
	return 0;
}

static int check_kind(struct mail *mail, struct store *store, enum store_hidden kind, struct keel_buffer *report,
		      struct handover_findings *findings)
{
	struct check check = { .mail = mail, .kind = kind };
	int more, ret;

	do {
		check.n = 0;
		more = store_each_hidden(store, kind, check.bucket, check.lsn, check_visit, &check);
		ret = more < 0 ? more : check_slice(&check, report, findings);
	} while (!ret && more);
	return ret;
}

int handover_check(struct mail *mail, struct store *store, struct keel_buffer *report,
		   struct handover_findings *findings)
{
	int ret = store_barrier(store);

	if (!ret)
		ret = check_kind(mail, store, STORE_HOLDS, report, findings);
	return ret ? ret : check_kind(mail, store, STORE_REFERENCES, report, findings);
}
