// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/store/proposer.h"

#include <check.h>
#include <errno.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"

#define ACCOUNTS 3
#define NAMES 3
#define BOXES_MAX 32
#define STALE_MAX 4 /* commands that are proposed from one state */

struct proposal {
	struct store *store;
	unsigned *seed;
	struct store_account account;
	struct store_mailbox boxes[BOXES_MAX];
	size_t n_boxes;
	struct store_message messages[PROPOSER_MESSAGES];
	size_t n_messages;
	struct store_txn *txn;
};

static sem_t ended;

static void command_done(void *arg, int error)
{
	((struct command_result *)arg)->error = error;
	sem_post(&ended);
}

static void command_queue(struct fixture *f, const struct logged_command *log, size_t i, struct command_result *result)
{
	const struct store_command_call call = { .index = i + 1,
						 .reports = result->reports,
						 .n_reports = PROPOSER_MESSAGES,
						 .outcomes = result->outcomes,
						 .done = command_done,
						 .arg = result };

	memset(result, 0, sizeof(*result));
	ck_assert_int_eq(store_command_apply(f->store, &call, log[i].bytes.data, log[i].bytes.len), 0);
}

void commands_apply(struct fixture *f, const struct logged_command *log, size_t first, size_t last,
		    struct command_result *results)
{
	sem_init(&ended, 0, 0);
	for (size_t i = first; i < last; i++)
		command_queue(f, log, i, &results[i]);
	for (size_t i = first; i < last; i++)
		sem_wait(&ended);
}

static unsigned dice(const struct proposal *p, size_t sides)
{
	return (unsigned)((size_t)rand_r(p->seed) % sides);
}

static int box_add(const struct store_mailbox *mailbox, void *arg)
{
	struct proposal *p = arg;

	p->boxes[p->n_boxes++] = *mailbox;
	return 0;
}

static int box_compare(const void *a, const void *b)
{
	return strcmp(((const struct store_mailbox *)a)->name, ((const struct store_mailbox *)b)->name);
}

/* Reads the account's mailboxes, and some messages of one. */
static void proposal_look(struct proposal *p)
{
	struct store_message *list = NULL;
	size_t n;

	ck_assert_int_eq(store_each_mailbox(p->store, &p->account.id, box_add, p), 0);
	qsort(p->boxes, p->n_boxes, sizeof(*p->boxes), box_compare);
	ck_assert_int_eq(store_mailbox_list(p->store, &p->boxes[dice(p, p->n_boxes)].id, &list, &n), 0);
	for (size_t i = n ? dice(p, n) : 0; i < n && p->n_messages < PROPOSER_MESSAGES; i++)
		p->messages[p->n_messages++] = list[i];
	free(list);
}

static int propose_delivery(struct proposal *p, const struct store_id *mailbox, bool halves)
{
	const struct store_delivery delivery = { .account = p->account.id,
						 .bucket = p->account.bucket,
						 .size = halves ? 500 : 1000,
						 .return_path = "from@example.org",
						 .delivered_to = p->account.address,
						 .mailbox = mailbox,
						 .uid = dice(p, 8) ? 0 : dice(p, 100) };
	const struct store_delivery twice[] = { delivery, delivery };
	struct store_body *body;
	char text[1000];

	memset(text, 'a' + (int)dice(p, 26), sizeof(text));
	ck_assert_int_eq(store_body_new(p->store, &body), 0);
	for (unsigned i = dice(p, 10); i < 10; i++) /* the larger ones go through a spill file */
		ck_assert_int_eq(store_body_append(body, text, sizeof(text)), 0);
	if (halves)
		return store_txn_deliver_each(p->txn, &body, twice, 2);
	return store_txn_deliver(p->txn, &body, twice, 1 + dice(p, 2));
}

/* Two names compete for one special use. */
static int propose_filing(struct proposal *p)
{
	static const char *const names[] = { NULL, "name0", "name1/name2", "Junk", "Spam" };
	static const char *const keywords[] = { NULL, "name0", "NAME1 name2" };
	struct store_delivery deliveries[3];
	struct store_filing filings[3];
	struct store_body *body;

	for (size_t i = 0; i < KEEL_COUNT(deliveries); i++) {
		filings[i] = (struct store_filing){ .mailbox = names[dice(p, KEEL_COUNT(names))] };
		filings[i].keywords = keywords[dice(p, KEEL_COUNT(keywords))];
		filings[i].uses = dice(p, 3) ? 0 : 4;
		filings[i].create = !filings[i].uses && !dice(p, 3);
		deliveries[i] =
			(struct store_delivery){ p->account.id,     p->account.bucket,    .size = 4,
						 .return_path = "", .delivered_to = "to", .filing = &filings[i] };
	}
	deliveries[1].message = dice(p, 4) ? NULL : "own";
	deliveries[1].message_len = 3;
	ck_assert(!store_body_new(p->store, &body) && !store_body_append(body, "text", 4));
	return store_txn_deliver(p->txn, &body, deliveries, 1 + dice(p, 3));
}

static int lsn_note(const struct store_property *property, void *lsn)
{
	*(uint64_t *)lsn = property->lsn;
	return 0;
}

static int propose_update(struct proposal *p)
{
	const uint64_t now = p->store->hlc >> 16; /* runs a thousand times too fast */
	int r = dice(p, 3) ? 0 : propose_filing(p);

	if (!r && p->n_messages && dice(p, 2))
		r = store_txn_expunge_present(p->txn, &p->account, p->messages);
	for (unsigned i = dice(p, 3); !r && i < 3; i++) {
		const char key[] = { 'k', (char)('0' + dice(p, 6)), 0 };
		struct store_property_edit edit = { { key, &now, sizeof(now) } };

		edit.property.expires = dice(p, 2) ? 0 : now + dice(p, 5000);
		edit.remove = !dice(p, 4);
		edit.condition = dice(p, 2) ? STORE_IF_ANY : STORE_IF_SAME;
		if (store_each_property(p->store, &p->account.id, &(struct store_property_query){ key, .now = now },
					lsn_note, &edit.property.lsn))
			edit.condition = STORE_IF_ABSENT;
		r = store_txn_property(p->txn, &p->account, &edit, now);
	}
	return r;
}

static int propose_copy(struct proposal *p, const struct store_id *mailbox, bool move)
{
	int r = 0;

	for (size_t i = 0; !r && i < p->n_messages; i++)
		r = store_txn_copy(p->txn, &p->account, &p->messages[i], mailbox, p->messages[i].flags);
	for (size_t i = 0; !r && move && i < p->n_messages; i++)
		r = store_txn_expunge(p->txn, &p->account, &p->messages[i]);
	return r;
}

static int propose_txn(struct proposal *p, unsigned kind)
{
	struct store_mailbox box = p->boxes[dice(p, p->n_boxes)];
	const bool inbox = !memcmp(&box.id, &p->account.id, sizeof(box.id));
	char name[16];

	snprintf(name, sizeof(name), "name%u", dice(p, NAMES));
	if (kind < 4)
		return store_txn_attribute(p->txn, &p->account, &box.id, kind % STORE_ATTRIBUTES, dice(p, 9));
	if (kind < 30)
		return propose_delivery(p, &box.id, kind < 10);
	if (kind < 40)
		return propose_copy(p, &box.id, kind % 2);
	if (kind < 45)
		return p->n_messages ? store_txn_expunge(p->txn, &p->account, p->messages) : 0;
	if (kind < 57) {
		if (inbox)
			memset(&box.id, 0, sizeof(box.id));
		memcpy(box.name, name, sizeof(name));
		return store_txn_mailbox(p->txn, &p->account, &box);
	}
	if (kind < 61)
		return inbox ? 0 : store_txn_mailbox_remove(p->txn, &p->account, &box.id);
	if (kind < 64)
		return store_txn_mailbox_import(p->txn, &p->account, &box.id, 1 + dice(p, 1000), 1 + dice(p, 9));
	if (kind < 66)
		return store_txn_subscribe(p->txn, &p->account, name, kind % 2);
	if (kind < 68)
		return store_txn_keyword(p->txn, &p->account, 24 + dice(p, 4), name);
	if (kind < 70)
		return store_txn_domain(p->txn, name, kind % 2);
	p->account.quota++;
	return kind < 73 ? store_txn_account(p->txn, &p->account) : store_txn_account_remove(p->txn, &p->account);
}

static int propose_change(struct proposal *p, struct keel_buffer *out)
{
	const struct store_keyword_set keywords = { .bits[5] = (uint8_t)dice(p, 4) };
	struct store_command_change change = { .keywords = &keywords, .unchanged_since = UINT64_MAX };

	change.purge = !dice(p, 4);
	change.how = dice(p, 3);
	change.flags = dice(p, 4) * STORE_FLAGGED;
	if (!dice(p, 3))
		change.unchanged_since = p->messages[0].modseq;
	return store_command_encode_change(p->store, &p->account, p->messages, p->n_messages, &change, out);
}

static void propose(struct store *store, unsigned *seed, struct keel_buffer *out)
{
	struct proposal p = { .store = store, .seed = seed };
	const unsigned who = dice(&p, ACCOUNTS), kind = dice(&p, 135);
	char address[32];
	int r;

	/* The clock runs ahead of the replicas' own. */
	atomic_store(&store->hlc, atomic_load(&store->hlc) + ((uint64_t)dice(&p, 300) << 16));
	snprintf(address, sizeof(address), "user%u@example.org", who);
	ck_assert_int_eq(store_txn_new(store, &p.txn), 0);
	if (store_account_find(store, address, &p.account)) {
		p.account.bucket = (uint16_t)who;
		memcpy(p.account.address, address, sizeof(address));
		r = store_txn_account(p.txn, &p.account);
	} else {
		proposal_look(&p);
		if (kind < 100)
			r = kind < 75 ? propose_txn(&p, kind) : propose_change(&p, out);
		else
			r = kind < 120 ? propose_filing(&p) : propose_update(&p);
	}
	ck_assert_int_eq(r, 0);
	if (!out->len)
		ck_assert_int_eq(store_command_encode_txn(p.txn, out), 0);
	store_txn_free(&p.txn);
}

void proposer_run(struct fixture *f, unsigned seed, struct logged_command *log, size_t n)
{
	sem_init(&ended, 0, 0);
	for (size_t first = 0, last; first < n; first = last) {
		last = first + 1 + (size_t)rand_r(&seed) % STALE_MAX;
		last = last < n ? last : n;
		for (size_t i = first; i < last; i++)
			propose(f->store, &seed, &log[i].bytes);
		if (last - first > 1) { /* the later clock comes first */
			const struct keel_buffer swapped = log[first].bytes;

			log[first].bytes = log[last - 1].bytes;
			log[last - 1].bytes = swapped;
		}
		for (size_t i = first; i < last; i++) {
			command_queue(f, log, i, &log[i].result);
			sem_wait(&ended);
			ck_assert(!log[i].result.error || store_command_is_refusal(log[i].result.error));
			ck_assert_int_eq(store_barrier(f->store), 0);
		}
	}
}
