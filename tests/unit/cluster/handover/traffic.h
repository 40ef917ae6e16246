/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For shards.c: the accounts of a site, the messages that are sent to them, and the verdict on their arrival. */
#ifndef TESTS_UNIT_CLUSTER_HANDOVER_TRAFFIC_H
#define TESTS_UNIT_CLUSTER_HANDOVER_TRAFFIC_H

#include <errno.h>
#include <event2/event.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "porcupined/cluster/handover/state.h"
#include "porcupined/node/metrics.h"
#include "porcupined/mail/queue/queue.h"
#include "porcupined/store/txn/handover.h"
#include "porcupined/store/replica/split.h"
#include "porcupined/store/state.h"
#include "tests/unit/cluster/handover/site.h"
#include "tests/unit/keel/suite.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define ACCOUNTS 24
#define QUEUE ACCOUNTS /* the index of the queue among the accounts */
#define MESSAGES 400
#define LARGE_LINES 400000
#define BIT(i) (1u << (i))

struct message {
	struct mail_submit submit;
	struct mail_body body;
	struct store_delivery deliveries[ACCOUNTS + 1];
	char sender[16];
	size_t node;
	unsigned to;             /* bits of accounts */
	int found[ACCOUNTS + 1]; /* entries, plus those expunged, less those copied */
};

static struct event_base *base;
static struct keel_post_box *box;
static struct store_account accounts[ACCOUNTS + 1];
static struct message messages[MESSAGES];
static size_t sent, pending[SITE_NODES];
static unsigned seed, removed;
static size_t large_lines; /* if set, of every 50th message */

static unsigned roll(unsigned sides)
{
	return (unsigned)rand_r(&seed) % sides;
}

static void loop_run(void)
{
	event_base_loopexit(base, &(struct timeval){ .tv_usec = 2000 });
	event_base_dispatch(base);
}

#define await(condition) \
	while (!(condition)) \
	loop_run()

static void node_await(size_t node)
{
	await(!pending[node]);
}

static void account_edit(size_t i, enum mail_edit_kind kind)
{
	struct mail_edit edit = { kind, accounts[i] };
	struct mail_submit submit = { .command = MAIL_DIRECTORY, .edits = &edit, .n_edits = 1 };

	ck_assert_int_eq(mail_submit(site.mail[0], &submit), MAIL_DONE);
	accounts[i] = edit.account;
}

static void start(unsigned first_seed, unsigned shards)
{
	static const uint16_t splits[] = { 2048, 1024, 3072 };

	site_start(seed = first_seed);
	base = event_base_new();
	ck_assert_int_eq(keel_post_box_new(base, &box), 0);
	memset(messages, 0, sizeof(messages));
	memset(accounts, 0, sizeof(accounts));
	sent = removed = large_lines = 0;
	for (size_t i = 0; i <= ACCOUNTS; i++) {
		snprintf(accounts[i].address, STORE_ADDRESS_MAX, i == QUEUE ? QUEUE_ADDRESS : "user%zu@example.org", i);
		account_edit(i, MAIL_EDIT_ACCOUNT);
	}
	for (size_t i = 0; i + 1 < shards; i++)
		site_split(splits[i]);
	site_publish();
}

static void teardown(void)
{
	site_stop();
	keel_post_box_free(&box);
	event_base_free(base);
}

/* The bits of the accounts of a shard. */
static unsigned accounts_of(size_t shard)
{
	unsigned bits = 0;

	for (size_t i = 0; i < ACCOUNTS; i++)
		bits |= site_shard(accounts[i].bucket) == shard ? BIT(i) : 0;
	ck_assert(bits);
	return bits;
}

static size_t first_of(size_t shard)
{
	return (size_t)__builtin_ctz(accounts_of(shard));
}

/* ---- sending ---- */

/* Some are empty, and some go through a spill file. */
static void text_make(size_t number, struct keel_buffer *text)
{
	size_t lines = number % 23 == 22 ? 9000 : number % 29 == 28 ? 0 : 1 + number % 50;

	if (large_lines && number % 50 == 0)
		lines = large_lines;
	for (; lines; lines--)
		keel_buffer_printf(text, "message %zu\r\n", number);
}

static void message_ended(struct mail_call *call)
{
	struct message *message = (void *)call;

	mail_body_close(&message->body);
	pending[message->node]--;
}

/* The account 'first' is the first recipient. */
static struct message *message_new(size_t node, size_t first, unsigned to)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct message *message = &messages[sent];

	text_make(sent, &text);
	snprintf(message->sender, sizeof(message->sender), "%zu", sent++);
	message->node = node;
	message->to = to | BIT(first);
	message->submit = (struct mail_submit){
		{ box, message_ended }, MAIL_DELIVER, .body = &message->body, .deliveries = message->deliveries
	};
	for (size_t k = 0, i = first; k <= ACCOUNTS; k++, i = (i + 1) % (ACCOUNTS + 1))
		if (message->to & BIT(i))
			message->deliveries[message->submit.n_deliveries++] =
				(struct store_delivery){ accounts[i].id,
							 accounts[i].bucket,
							 .size = text.len,
							 .return_path = message->sender,
							 .delivered_to = accounts[i].address,
							 .queued = i == QUEUE };
	ck_assert(!mail_body_open_accepted(site.mail[node], &message->body));
	ck_assert(!mail_body_append(&message->body, text.data, text.len));
	return message;
}

static void message_submit(struct message *message)
{
	pending[message->node]++;
	if (mail_submit(site.mail[message->node], &message->submit) != MAIL_PENDING)
		message_ended(&message->submit.call);
}

static void message_deliver(struct message *message)
{
	message_submit(message);
	node_await(message->node);
	ck_assert_int_eq(message->submit.call.error, 0);
}

/* ---- reading ---- */

static size_t inbox_list(const struct store_account *account, struct store_message **entries)
{
	struct mail_list list = { .kind = MAIL_LIST_MESSAGES, .account = account, .mailbox = account->id };

	ck_assert_int_eq(mail_list(site.mail[1], &list), MAIL_DONE);
	*entries = list.messages;
	return list.n;
}

static size_t inbox_count(size_t account)
{
	KEEL_AUTO_FREE struct store_message *entries = NULL;

	return inbox_list(&accounts[account], &entries);
}

/* Verifies an entry's bytes and envelope, and returns its message. */
static struct message *entry_read(const struct store_account *account, const struct store_message *entry, size_t i)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer want = { 0 }, got = { 0 };
	struct mail_read read = { .account = account, .mailbox = entry->mailbox, .lsn = entry->lsn };
	size_t number;

	ck_assert_int_eq(mail_read_open(site.mail[entry->lsn % SITE_NODES], &read), MAIL_DONE);
	number = strtoul(read.return_path, NULL, 10);
	ck_assert_str_eq(read.delivered_to, accounts[i].address);
	while (mail_read_next(&read) == MAIL_DONE && read.len)
		keel_buffer_append(&got, read.data, read.len);
	ck_assert_int_eq(read.call.error, 0);
	mail_read_close(&read);
	text_make(number, &want);
	ck_assert(entry->size == want.len && !strcmp(keel_buffer_text(&got), keel_buffer_text(&want)));
	return &messages[number];
}

static void entries_change(const struct store_account *account, enum mail_command command,
			   struct store_message *entries, size_t n)
{
	struct mail_submit submit = {
		.command = command, .account = account, .messages = entries, .n_messages = n, .mailbox = account->id
	};

	ck_assert(!n || mail_submit(site.mail[0], &submit) == MAIL_DONE);
}

static void inbox_empty(const struct store_account *account, size_t i)
{
	KEEL_AUTO_FREE struct store_message *entries = NULL;
	const size_t n = inbox_list(account, &entries);

	for (size_t k = 0; k < n; k++)
		entry_read(account, &entries[k], i)->found[i]++;
	entries_change(account, MAIL_EXPUNGE, entries, n);
}

/* ---- verdicts ---- */

static uint64_t hidden_count(enum store_hidden kind)
{
	uint64_t sum = 0;

	for (size_t i = 0; i < site.shards; i++) {
		struct store_usage usage;

		ck_assert(!store_barrier(site.stores[i]) && !store_hidden_usage(site.stores[i], kind, &usage));
		sum += usage.messages;
	}
	return sum;
}

static size_t body_count(size_t shard)
{
	struct index *index = &site.stores[shard]->index;
	MDB_txn *txn = store_barrier(site.stores[shard]) ? NULL : index_read(index);
	MDB_stat stat;

	ck_assert(txn && !mdb_stat(txn, index->dbi[INDEX_BODY], &stat));
	index_read_end(index, &txn);
	return stat.ms_entries;
}

static struct handover_findings site_check(void)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer report = { 0 };
	struct handover_findings findings = { 0 };

	for (size_t i = 0; i < site.shards; i++)
		ck_assert_int_eq(handover_check(site.mail[0], site.stores[i], &report, &findings), 0);
	ck_assert(!report.len == !(findings.leaked + findings.dangling));
	return findings;
}

static void message_verify(const struct message *message)
{
	const unsigned to = message->to & ~removed;
	int want = message->submit.call.outcome == MAIL_DONE;

	if (message->submit.call.outcome == MAIL_UNKNOWN && to)
		want = message->found[__builtin_ctz(to)] != 0;
	for (size_t i = 0; i <= ACCOUNTS; i++)
		ck_assert_msg(removed & BIT(i) || message->found[i] == (to & BIT(i) ? want : 0),
			      "account %zu got message %s (error %d) %d times", i, message->sender,
			      message->submit.call.error, message->found[i]);
}

/* Heals the site. Every message must have reached all its recipients once, or none, and must then leave nothing. */
static void site_verify(void)
{
	struct handover_findings findings;

	site.faults = site.down = 0;
	site.refusal = 0;
	site.leads[0] = UINT32_MAX;
	site_publish();
	await(!pending[0] && !pending[1]);
	site_flush();
	await(!hidden_count(STORE_OUTBOX));
	findings = site_check();
	ck_assert(!findings.leaked && !findings.dangling);
	for (size_t i = 0; i <= ACCOUNTS; i++)
		inbox_empty(&accounts[i], i);
	for (size_t i = 0; i < site.shards; i++) {
		const struct store_account queue = store_hidden_account(STORE_QUEUE, store_range(site.stores[i]).first);

		inbox_empty(&queue, QUEUE);
	}
	for (size_t i = 0; i < sent; i++)
		message_verify(&messages[i]);
	await(!hidden_count(STORE_REFERENCES));
	for (size_t i = 0; i < site.shards; i++)
		ck_assert_uint_eq(body_count(i), 0);
}

#endif
