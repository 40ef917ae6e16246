/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tests/unit/store/model.h"

#include <check.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"

unsigned model_random(unsigned *seed, unsigned below)
{
	*seed = *seed * 1103515245u + 12345u;
	return (*seed >> 8) % below;
}

void model_init(struct model *m)
{
	memset(m, 0, sizeof(*m));
	m->alias = MODEL_ACCOUNTS;
	m->next = 1;
}

char *model_text(unsigned number, size_t *len)
{
	unsigned seed = number;
	size_t n = number % 23 == 0   ? 0
		   : number % 11 == 0 ? 20000 + model_random(&seed, 20000)
				      : 20 + model_random(&seed, 2500);
	char *text = malloc(n + 16);
	size_t head = (size_t)sprintf(text, "m%u\r\n", number);

	for (size_t i = head; i < n; i++)
		text[i] = (char)(i % 70 == 69 ? '\n' : 'a' + model_random(&seed, 26));
	*len = n < head && n ? head : n;
	return text;
}

void model_address(unsigned account, char out[64])
{
	snprintf(out, 64, "user%.*s@example.org", (int)account + 1, "xxxxxxxx");
}

/* ---- running ------------------------------------------------------------------------------------------ */

static struct store_account account_of(const struct model *m, unsigned i)
{
	struct store_account a = { .id = m->accounts[i].id, .bucket = (uint16_t)(i * 37 + 5) };

	model_address(i, a.address);
	return a;
}

/* To a mailbox that is not INBOX, as IMAP's APPEND does. */
static int run_append(struct model *m, struct fixture *f, const struct model_op *op, const char *text, size_t len)
{
	const struct store_account a = account_of(m, op->account);
	const struct store_delivery d = { .account = a.id,
					  .bucket = a.bucket,
					  .size = len,
					  .flags = op->flags,
					  .return_path = "from@example.org",
					  .delivered_to = a.address,
					  .mailbox = &m->accounts[op->account].boxes[op->box].id };
	struct store_body *body;
	struct store_txn *txn;
	int r;

	ck_assert_int_eq(store_body_new(f->store, &body), 0);
	r = store_body_append(body, text, len);
	if (r) {
		store_body_free(&body);
		return r;
	}
	ck_assert_int_eq(store_txn_new(f->store, &txn), 0);
	ck_assert_int_eq(store_txn_deliver(txn, &body, &d, 1), 0);
	return store_commit_wait(f->store, &txn);
}

static int run_deliver(struct model *m, struct fixture *f, const struct model_op *op)
{
	struct store_account to[MODEL_ACCOUNTS];
	size_t n = 0, len;
	KEEL_AUTO_FREE char *text = model_text(op->number, &len);

	if (op->box)
		return run_append(m, f, op, text, len);
	for (unsigned i = 0; i < MODEL_ACCOUNTS; i++)
		if (op->mask >> i & 1)
			to[n++] = account_of(m, i);
	return fixture_deliver(f, to, n, text, len);
}

/* Expunge, flags, copy, move: of one message. */
static int run_message(struct model *m, struct fixture *f, const struct model_op *op)
{
	const struct model_account *a = &m->accounts[op->account];
	const struct store_account account = account_of(m, op->account);
	KEEL_AUTO_FREE struct store_message *list = NULL;
	struct store_txn *txn;
	uint8_t outcome;
	size_t n;
	int r = store_mailbox_list(f->store, &a->boxes[op->box].id, &list, &n);

	if (r)
		return r;
	ck_assert_uint_eq(n, a->boxes[op->box].n);
	if (op->kind == MODEL_FLAGS)
		return store_change_flags(f->store, &account, &list[op->at], 1, op->number, op->flags, UINT64_MAX,
					  &outcome);
	ck_assert_int_eq(store_txn_new(f->store, &txn), 0);
	if (op->kind != MODEL_EXPUNGE)
		ck_assert_int_eq(store_txn_copy(txn, &account, &list[op->at], &a->boxes[op->to].id, op->flags), 0);
	if (op->kind != MODEL_COPY)
		ck_assert_int_eq(store_txn_expunge(txn, &account, &list[op->at]), 0);
	return store_commit_wait(f->store, &txn);
}

/* What an account has besides messages. */
static int run_owned(struct model *m, struct fixture *f, const struct model_op *op)
{
	struct model_account *a = &m->accounts[op->account];
	const struct store_account account = account_of(m, op->account);
	struct store_mailbox box = { 0 };
	struct store_txn *txn;
	char name[32];

	snprintf(name, sizeof(name), "box %u", op->to);
	strcpy(box.name, name);
	ck_assert_int_eq(store_txn_new(f->store, &txn), 0);
	switch (op->kind) {
	case MODEL_MAKE:
		ck_assert_int_eq(store_txn_mailbox(txn, &account, &box), 0);
		a->boxes[op->box] = (struct model_box){ .id = box.id }; /* that it has if this comes to be */
		break;
	case MODEL_RENAME:
		box.id = a->boxes[op->box].id;
		ck_assert_int_eq(store_txn_mailbox(txn, &account, &box), 0);
		break;
	case MODEL_DROP:
		ck_assert_int_eq(store_txn_mailbox_remove(txn, &account, &a->boxes[op->box].id), 0);
		break;
	case MODEL_SUBSCRIBE:
		ck_assert_int_eq(store_txn_subscribe(txn, &account, name, !(a->subscribed >> op->to & 1)), 0);
		break;
	default:
		snprintf(name, sizeof(name), "$%u", a->keywords);
		ck_assert_int_eq(store_txn_keyword(txn, &account, a->keywords, name), 0);
	}
	return store_commit_wait(f->store, &txn);
}

static int run_account(struct model *m, struct fixture *f, struct model_op *op)
{
	struct store_account a = { .bucket = (uint16_t)(op->account * 37 + 5) };
	struct store_txn *txn;
	int r;

	model_address(op->account, a.address);
	if (op->kind != MODEL_CREATE)
		ck_assert_int_eq(store_account_find(f->store, a.address, &a), 0);
	snprintf(a.hash, sizeof(a.hash), "hash-%u", op->number);
	ck_assert_int_eq(store_txn_new(f->store, &txn), 0);
	if (op->kind == MODEL_CREATE)
		ck_assert_int_eq(store_txn_domain(txn, "example.org", false), 0);
	ck_assert_int_eq(op->kind == MODEL_REMOVE ? store_txn_account_remove(txn, &a) : store_txn_account(txn, &a), 0);
	if (op->kind == MODEL_CREATE) { /* the id that it has if this comes to be */
		m->accounts[op->account] = (struct model_account){ .id = a.id, .boxes[0].id = a.id };
	}
	r = store_commit_wait(f->store, &txn);
	return r;
}

static int run_alias(struct fixture *f, const struct model_op *op)
{
	char address[64];
	const char *targets[2] = { address, NULL };
	struct store_txn *txn;

	model_address(op->account, address);
	ck_assert_int_eq(store_txn_new(f->store, &txn), 0);
	ck_assert_int_eq(store_txn_alias(txn, MODEL_ALIAS_ADDRESS, 77, op->account < MODEL_ACCOUNTS ? targets : NULL),
			 0);
	return store_commit_wait(f->store, &txn);
}

static void add_message(struct model_box *box, unsigned number, uint32_t flags)
{
	ck_assert_uint_lt(box->n, MODEL_MESSAGES);
	box->messages[box->n++] = (struct model_message){ .number = number, .flags = flags };
}

static void apply_message(struct model_account *a, const struct model_op *op)
{
	struct model_box *box = &a->boxes[op->box];
	struct model_message *msg = &box->messages[op->at];

	if (op->kind == MODEL_FLAGS)
		msg->flags = op->number == STORE_REPLACE ? op->flags
			     : op->number == STORE_ADD   ? msg->flags | op->flags
							 : msg->flags & ~op->flags;
	if (op->kind == MODEL_COPY || op->kind == MODEL_MOVE)
		add_message(&a->boxes[op->to], msg->number, op->flags);
	if (op->kind == MODEL_EXPUNGE || op->kind == MODEL_MOVE) {
		memmove(msg, msg + 1, (box->n - op->at - 1) * sizeof(*msg));
		box->n--;
	}
}

void model_apply(struct model *m, const struct model_op *op)
{
	struct model_account *a = &m->accounts[op->account % MODEL_ACCOUNTS];
	struct model_box *box = &a->boxes[op->box];

	switch (op->kind) {
	case MODEL_DELIVER:
		for (unsigned i = 0; i < MODEL_ACCOUNTS; i++)
			if (op->mask >> i & 1)
				add_message(&m->accounts[i].boxes[op->box], op->number, op->flags);
		break;
	case MODEL_EXPUNGE:
	case MODEL_FLAGS:
	case MODEL_COPY:
	case MODEL_MOVE:
		apply_message(a, op);
		break;
	case MODEL_CREATE:
		a->exists = box->exists = true;
		a->hash = op->number;
		break;
	case MODEL_REMOVE:
		memset(a, 0, sizeof(*a));
		break;
	case MODEL_PASSWD:
		a->hash = op->number;
		break;
	case MODEL_ALIAS:
		m->alias = op->account;
		break;
	case MODEL_MAKE:
	case MODEL_RENAME:
		box->exists = true;
		box->name = op->to;
		box->uidvalidity = 0;
		break;
	case MODEL_DROP:
		memset(box, 0, sizeof(*box));
		break;
	case MODEL_SUBSCRIBE:
		a->subscribed ^= 1u << op->to;
		break;
	case MODEL_KEYWORD:
		a->keywords++;
		break;
	case MODEL_NOTHING:
		break;
	}
}

int model_run(struct model *m, struct fixture *f, struct model_op op)
{
	int r;

	m->now = op;
	switch (op.kind) {
	case MODEL_NOTHING:
		r = 0;
		break;
	case MODEL_DELIVER:
		r = run_deliver(m, f, &op);
		break;
	case MODEL_EXPUNGE:
	case MODEL_FLAGS:
	case MODEL_COPY:
	case MODEL_MOVE:
		r = run_message(m, f, &op);
		break;
	case MODEL_CREATE:
	case MODEL_REMOVE:
	case MODEL_PASSWD:
		r = run_account(m, f, &op);
		break;
	case MODEL_ALIAS:
		r = run_alias(f, &op);
		break;
	default:
		r = run_owned(m, f, &op);
	}
	if (!r)
		model_apply(m, &op);
	/* An error is an answer, too: it did not happen and must not. */
	m->now.kind = MODEL_NOTHING;
	return r;
}

/* A name that none of its mailboxes has: there are more names than mailboxes. */
static unsigned free_name(const struct model_account *a, unsigned *seed)
{
	unsigned name = model_random(seed, MODEL_NAMES);

	for (unsigned i = 1; i < MODEL_BOXES; i++)
		if (a->boxes[i].exists && a->boxes[i].name == name) {
			name = (name + 1) % MODEL_NAMES;
			i = 0;
		}
	return name;
}

/* Something with a mailbox, or what else IMAP knows; MODEL_NOTHING if that makes no sense now. */
static void pick_imap(const struct model_account *a, struct model_op *op, unsigned *seed)
{
	static const enum model_kind kinds[] = {
		MODEL_FLAGS, MODEL_FLAGS, MODEL_FLAGS,  MODEL_COPY,      MODEL_MOVE,
		MODEL_MOVE,  MODEL_MAKE,  MODEL_RENAME, MODEL_SUBSCRIBE, MODEL_KEYWORD
	};
	const struct model_box *box;

	op->kind = kinds[model_random(seed, KEEL_COUNT(kinds))];
	op->box = model_random(seed, MODEL_BOXES);
	op->to = model_random(seed, MODEL_BOXES);
	op->flags = model_random(seed, 1u << 22) << 9 | model_random(seed, 1u << 9); /* but STORE_NOTE */
	box = &a->boxes[op->box];
	switch (op->kind) {
	case MODEL_FLAGS:
	case MODEL_COPY:
	case MODEL_MOVE:
		if (!box->n || !a->boxes[op->to].exists || a->boxes[op->to].n == MODEL_MESSAGES) {
			op->kind = MODEL_NOTHING;
			return;
		}
		op->at = model_random(seed, (unsigned)box->n);
		op->number = op->number % 3; /* flags: how */
		break;
	case MODEL_KEYWORD:
		if (a->keywords == STORE_FLAG_KEYWORDS)
			op->kind = MODEL_NOTHING;
		break;
	case MODEL_SUBSCRIBE:
		op->to = model_random(seed, MODEL_NAMES);
		break;
	default: /* make or rename: what fits */
		if (!op->box)
			op->box = 1;
		op->to = free_name(a, seed);
		op->kind = !a->boxes[op->box].exists ? MODEL_MAKE : op->number % 3 ? MODEL_RENAME : MODEL_DROP;
	}
}

struct model_op model_pick(struct model *m, unsigned *seed)
{
	struct model_op op = { .account = model_random(seed, MODEL_ACCOUNTS), .number = m->next++ };
	struct model_account *a = &m->accounts[op.account];
	unsigned dice = model_random(seed, 100), left = 0;

	if (!a->exists) {
		op.kind = MODEL_CREATE;
		return op;
	}
	if (model_random(seed, 3) == 0) {
		pick_imap(a, &op, seed);
		return op;
	}
	op.box = model_random(seed, MODEL_BOXES);
	if (!a->boxes[op.box].exists || (dice < 35 && !a->boxes[op.box].n))
		op.box = 0;
	for (unsigned i = 0; i < MODEL_ACCOUNTS; i++)
		left |= m->accounts[i].exists && m->accounts[i].boxes[op.box].n < MODEL_MESSAGES ? 1u << i : 0;
	if (dice < 35 && a->boxes[op.box].n) {
		op.kind = MODEL_EXPUNGE;
		op.at = model_random(seed, (unsigned)a->boxes[op.box].n);
	} else if (dice >= 35 && dice < 38) {
		op.kind = MODEL_REMOVE;
	} else if (dice >= 38 && dice < 42) {
		op.kind = MODEL_PASSWD;
	} else if (dice >= 42 && dice < 46) {
		op.kind = MODEL_ALIAS;
		op.account = m->alias == MODEL_ACCOUNTS ? op.account : MODEL_ACCOUNTS;
	} else {
		op.kind = MODEL_DELIVER;
		op.mask = 1u << op.account;
		if (op.box)
			op.flags = model_random(seed, 32);
		else if (dice > 80)
			op.mask |= model_random(seed, 1u << MODEL_ACCOUNTS);
		op.mask &= left;
		if (!op.mask)
			op.kind = MODEL_NOTHING;
	}
	return op;
}
