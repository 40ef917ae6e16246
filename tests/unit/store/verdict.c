/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Is the store what the model is? */
#include <check.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/store/model.h"
#include "tools/lib/keel/cleanup.h"

static bool same_message(const struct model_message *want, const struct store_message *got, size_t len)
{
	static const struct store_id none;

	return got->size == len && want->flags == got->flags && (!want->uid || want->uid == got->uid) &&
	       (!memcmp(&want->id, &none, sizeof(none)) || !memcmp(&want->id, &got->id, sizeof(got->id)));
}

static size_t length_of(unsigned number)
{
	size_t len;

	free(model_text(number, &len));
	return len;
}

/* Does the listing fit the mailbox' messages? */
static bool fits(const struct model_box *a, const struct store_message *list, size_t n)
{
	if (n != a->n)
		return false;
	for (size_t i = 0; i < n; i++)
		if (!same_message(&a->messages[i], &list[i], length_of(a->messages[i].number)))
			return false;
	return true;
}

static size_t count_of(struct fixture *f, const struct store_id *mailbox)
{
	KEEL_AUTO_FREE struct store_message *list = NULL;
	size_t n;

	ck_assert_int_eq(store_mailbox_list(f->store, mailbox, &list, &n), 0);
	return n;
}

static int add_name(const char *name, void *arg)
{
	unsigned number, *names = arg;

	ck_assert_int_eq(sscanf(name, "box %u", &number), 1);
	*names |= 1u << number;
	return 0;
}

static unsigned subscribed(struct fixture *f, const struct model_account *a)
{
	unsigned names = 0;

	ck_assert_int_eq(store_each_subscription(f->store, &a->id, add_name, &names), 0);
	return names;
}

static unsigned keywords(struct fixture *f, const struct model_account *a)
{
	char names[STORE_KEYWORDS][STORE_KEYWORD_MAX], want[16];
	unsigned n = 0;

	ck_assert_int_eq(store_keywords(f->store, &a->id, names), 0);
	for (unsigned i = 0; i < STORE_KEYWORDS && names[i][0]; i++, n++) {
		snprintf(want, sizeof(want), "$%u", i);
		ck_assert_str_eq(names[i], want);
	}
	for (unsigned i = n; i <= STORE_FLAG_KEYWORDS; i++)
		ck_assert_str_eq(names[i], "");
	return n;
}

/* The mailbox that was made, renamed or removed is as it is afterwards. */
static bool box_happened(const struct model *m, struct fixture *f)
{
	const struct model_account *a = &m->accounts[m->now.account];
	struct store_mailbox box;
	char name[32];
	int r = store_mailbox_status(f->store, &a->id, &a->boxes[m->now.box].id, &box);

	snprintf(name, sizeof(name), "box %u", m->now.to);
	return m->now.kind == MODEL_DROP ? r == -ENOENT : !r && !strcmp(box.name, name);
}

static bool flags_happened(const struct model *m, struct fixture *f)
{
	const struct model_op *op = &m->now;
	const struct model_box *box = &m->accounts[op->account].boxes[op->box];
	KEEL_AUTO_FREE struct store_message *list = NULL;
	size_t n;

	ck_assert_int_eq(store_mailbox_list(f->store, &box->id, &list, &n), 0);
	ck_assert_uint_eq(n, box->n);
	return list[op->at].flags != box->messages[op->at].flags;
}

/* The account that the alias names, or MODEL_ACCOUNTS if there is no alias. */
static unsigned alias_account(struct fixture *f)
{
	struct keel_buffer targets = { 0 };
	const int r = store_alias_find(f->store, MODEL_ALIAS_ADDRESS, &targets);
	char address[STORE_ADDRESS_MAX];
	unsigned account = 0;

	ck_assert(!r || r == -ENOENT);
	for (; account < MODEL_ACCOUNTS; account++) {
		model_address(account, address);
		if (!r && !strcmp(address, (const char *)targets.data))
			break;
	}
	keel_buffer_free(&targets);
	ck_assert(r || account < MODEL_ACCOUNTS);
	return account;
}

/* Did what was under way come to be? Told from one thing that it changes; the checks that follow hold it to all the others. */
static bool happened(struct model *m, struct fixture *f)
{
	const struct model_op *op = &m->now;
	const struct model_account *a = &m->accounts[op->account % MODEL_ACCOUNTS];
	struct store_account account;
	char address[64];
	unsigned i = op->account;

	switch (op->kind) {
	case MODEL_DELIVER:
		for (i = 0; !(op->mask >> i & 1);)
			i++;
		return count_of(f, &m->accounts[i].boxes[op->box].id) > m->accounts[i].boxes[op->box].n;
	case MODEL_EXPUNGE:
		return count_of(f, &a->boxes[op->box].id) < a->boxes[op->box].n;
	case MODEL_COPY:
		return count_of(f, &a->boxes[op->to].id) > a->boxes[op->to].n;
	case MODEL_MOVE:
		/* Within a mailbox the count stays: the first of them that is not the same tells. */
		ck_assert_uint_ne(op->box, op->to);
		return count_of(f, &a->boxes[op->to].id) > a->boxes[op->to].n;
	case MODEL_FLAGS:
		return flags_happened(m, f);
	case MODEL_MAKE:
	case MODEL_RENAME:
	case MODEL_DROP:
		return box_happened(m, f);
	case MODEL_SUBSCRIBE:
		return subscribed(f, a) != a->subscribed;
	case MODEL_KEYWORD:
		return keywords(f, a) > a->keywords;
	case MODEL_ALIAS:
		return alias_account(f) == op->account;
	case MODEL_NOTHING:
		return false;
	default:
		model_address(i, address);
		if (store_account_find(f->store, address, &account))
			return op->kind == MODEL_REMOVE;
		snprintf(address, sizeof(address), "hash-%u", op->number);
		return op->kind == MODEL_CREATE || (op->kind == MODEL_PASSWD && !strcmp(account.hash, address));
	}
}

static void check_body(struct fixture *f, const struct store_message *m, unsigned number, unsigned account)
{
	size_t len, at = 0;
	KEEL_AUTO_FREE char *want = model_text(number, &len);
	struct store_reader *reader;
	const uint8_t *data;
	char address[64];
	ssize_t n;

	ck_assert_int_eq(store_reader_open(f->store, m, &reader), 0);
	model_address(account, address);
	ck_assert_str_eq(store_reader_delivered_to(reader), address);
	while ((n = store_reader_next(reader, true, &data)) > 0) {
		ck_assert_uint_le(at + (size_t)n, len);
		ck_assert_int_eq(memcmp(want + at, data, (size_t)n), 0);
		at += (size_t)n;
	}
	ck_assert_int_eq(n, 0);
	ck_assert_uint_eq(at, len);
	store_reader_free(&reader);
}

static void check_box(struct model *m, struct fixture *f, unsigned i, unsigned which, bool bodies)
{
	struct model_account *a = &m->accounts[i];
	struct model_box *want = &a->boxes[which];
	KEEL_AUTO_FREE struct store_message *list = NULL;
	struct store_mailbox box;
	uint64_t octets = 0, unseen = 0, deleted = 0;
	uint32_t uid = 0;
	char name[32] = "INBOX";
	size_t n;

	if (which)
		snprintf(name, sizeof(name), "box %u", want->name);
	ck_assert_int_eq(store_mailbox_list(f->store, &want->id, &list, &n), 0);
	ck_assert_msg(fits(want, list, n), "account %u, %s: %zu messages listed, %zu expected, or others", i, name, n,
		      want->n);
	ck_assert_int_eq(store_mailbox_status(f->store, &a->id, &want->id, &box), 0);
	ck_assert_str_eq(box.name, name);
	for (size_t k = 0; k < n; k++) {
		ck_assert_uint_gt(list[k].uid, uid);
		uid = list[k].uid;
		/* One not seen before has a number nobody had. */
		if (!want->messages[k].uid && want->uidnext)
			ck_assert_uint_ge(uid, want->uidnext);
		want->messages[k].uid = uid;
		want->messages[k].id = list[k].id;
		octets += list[k].size;
		unseen += !(list[k].flags & STORE_SEEN);
		deleted += (list[k].flags & STORE_DELETED) != 0;
		ck_assert_uint_le(list[k].modseq, box.highestmodseq);
		if (bodies)
			check_body(f, &list[k], want->messages[k].number, i);
	}
	ck_assert_uint_eq(box.usage.messages, n);
	ck_assert_uint_eq(box.usage.octets, octets);
	ck_assert_uint_eq(box.unseen, unseen);
	ck_assert_uint_eq(box.deleted, deleted);
	ck_assert_uint_gt(box.uidnext, uid);
	ck_assert_uint_ge(box.uidnext, want->uidnext);
	ck_assert_uint_ge(box.highestmodseq, want->modseq);
	ck_assert(!want->uidvalidity || box.uidvalidity == want->uidvalidity);
	if (which && !want->uidvalidity) { /* more than any other mailbox of this name had */
		ck_assert_uint_gt(box.uidvalidity, a->uidvalidity[want->name]);
		a->uidvalidity[want->name] = box.uidvalidity;
	}
	want->uidnext = box.uidnext;
	want->uidvalidity = box.uidvalidity;
	want->modseq = box.highestmodseq;
}

static int count_box(const struct store_mailbox *box, void *arg)
{
	(void)box;
	++*(unsigned *)arg;
	return 0;
}

static void check_account(struct model *m, struct fixture *f, unsigned i, bool bodies)
{
	const struct model_account *a = &m->accounts[i];
	struct store_account account;
	unsigned boxes = 0, want = 0;
	char text[64];

	model_address(i, text);
	if (!a->exists) {
		ck_assert_int_eq(store_account_find(f->store, text, &account), -ENOENT);
		return;
	}
	ck_assert_int_eq(store_account_find(f->store, text, &account), 0);
	ck_assert_int_eq(memcmp(&account.id, &a->id, sizeof(a->id)), 0);
	snprintf(text, sizeof(text), "hash-%u", a->hash);
	ck_assert_str_eq(account.hash, text);
	for (unsigned k = 0; k < MODEL_BOXES; k++)
		if (a->boxes[k].exists) {
			check_box(m, f, i, k, bodies);
			want++;
		}
	ck_assert_int_eq(store_each_mailbox(f->store, &a->id, count_box, &boxes), 0);
	ck_assert_uint_eq(boxes, want);
	ck_assert_uint_eq(subscribed(f, a), a->subscribed);
	ck_assert_uint_eq(keywords(f, a), a->keywords);
}

void model_check(struct model *m, struct fixture *f, bool bodies)
{
	struct store_status status;

	if (happened(m, f))
		model_apply(m, &m->now);
	m->now.kind = MODEL_NOTHING;
	for (unsigned i = 0; i < MODEL_ACCOUNTS; i++)
		check_account(m, f, i, bodies);
	ck_assert_uint_eq(alias_account(f), m->alias);
	ck_assert_int_eq(store_get_status(f->store, &status), 0);
	ck_assert_uint_ge(status.next_lsn, m->lsn);
	m->lsn = status.next_lsn;
}

void model_scrub(struct fixture *f)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer report;
	struct store_scrub sum;

	keel_buffer_init(&report, 0);
	ck_assert_int_eq(store_scrub(f->store, NULL, NULL, &report, &sum), 0);
	ck_assert_msg(!sum.bad_records && !sum.missing && !sum.index_errors, "scrub: %s", keel_buffer_text(&report));
}
