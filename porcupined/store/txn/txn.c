/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Building transactions: records in memory, without LSNs; the commit thread fills those in. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/log/keywords.h"
#include "porcupined/store/state.h"
#include "porcupined/store/txn/filing.h"
#include "tools/lib/keel/cleanup.h"

#define ENTRY_USUAL 256u /* bytes of an entry's record with addresses of the usual length */

int store_txn_new(struct store *store, struct store_txn **out)
{
	struct store_txn *t = calloc(1, sizeof(*t));

	if (!t)
		return -ENOMEM;
	t->store = store;
	keel_buffer_init(&t->records, 0);
	keel_buffer_init(&t->small, 0);
	*out = t;
	return 0;
}

void store_txn_free(struct store_txn **txn)
{
	struct store_txn *t = keel_take(*txn);

	if (!t)
		return;
	store_body_free(&t->body);
	keel_buffer_free(&t->records);
	keel_buffer_free(&t->small);
	free(t->change);
	free(t->split);
	free(t);
}

/* Adds one record whose payload the caller appends to txn->small between begin and end. */
static size_t begin(struct store_txn *t)
{
	static const uint8_t room[RECORD_HEADER];
	size_t at = t->small.len;

	keel_buffer_append(&t->small, room, sizeof(room));
	return at;
}

/* Lays down what the record added last takes for granted. */
static void take_for_granted(struct store_txn *t, enum txn_guard guard, uint64_t expected)
{
	size_t n;
	struct txn_record *rows = txn_records(t, &n);

	rows[n - 1].guard = guard;
	rows[n - 1].expected = expected;
	t->filtering |= guard >= TXN_GUARD_FILING;
	if (guard == TXN_GUARD_FILING)
		t->filed = t->modern = true;
	else if (guard >= TXN_GUARD_OWNER)
		t->edits++;
	else if (guard == TXN_GUARD_PLACE)
		t->placed = true;
	else if (guard == TXN_GUARD_MARK)
		t->marked = true;
	else
		t->guarded = true;
}

/* Whether a filing may resolve differently after the record. */
static bool record_renames(uint8_t type, const uint8_t *payload, size_t n)
{
	const unsigned types = 1u << RECORD_ACCOUNT | 1u << RECORD_ACCOUNT_REMOVED | 1u << RECORD_MAILBOX |
			       1u << RECORD_MAILBOX_REMOVED | 1u << RECORD_SUBSCRIPTION |
			       1u << RECORD_SUBSCRIPTION_REMOVED | 1u << RECORD_KEYWORD;
	struct record_attribute attribute;

	if (type != RECORD_ATTRIBUTE)
		return types >> type & 1;
	return !record_get_attribute(payload, n, &attribute) && attribute.kind == STORE_ATTRIBUTE_USES;
}

static int end(struct store_txn *t, size_t at, uint8_t type, uint16_t bucket, const struct store_id *account,
	       const struct store_id *object)
{
	static const uint8_t zeros[8];
	struct txn_record row = { .at = at };

	if (t->small.failed)
		return t->small.failed;
	/* A record knows its place in 16 bits; one that cannot be read back would stop every start from here on. */
	if (t->records.len / sizeof(row) > UINT16_MAX ||
	    !record_is_readable(type, t->small.data + at + RECORD_HEADER, t->small.len - at - RECORD_HEADER)) {
		t->small.len = at;
		return t->records.len / sizeof(row) > UINT16_MAX ? -E2BIG : -EINVAL;
	}
	row.record.type = type;
	row.record.bucket = bucket;
	if (account)
		row.record.account = *account;
	row.record.object = object ? *object : store_new_id(t->store);
	row.record.length = row.record.raw = (uint32_t)(t->small.len - at - RECORD_HEADER);
	keel_buffer_append(&t->small, zeros, record_space(row.record.length) - RECORD_HEADER - row.record.length);
	keel_buffer_append(&t->records, &row, sizeof(row));
	t->space += record_space(row.record.length);
	t->modern |= type >= RECORD_MAILBOX_REMOVED;
	t->renames |= record_renames(type, t->small.data + at + RECORD_HEADER, row.record.length);
	t->hidden |= store_id_is_hidden(&row.record.account);
	t->urgent |= store_id_has_kind(&row.record.account, STORE_OUTBOX);
	return t->small.failed ? t->small.failed : t->records.failed;
}

int txn_record_append(struct store_txn *t, const struct txn_record *row, const void *payload)
{
	const struct record *record = &row->record;
	const size_t at = begin(t);
	struct txn_record *rows;
	size_t n;
	int r;

	keel_buffer_append(&t->small, payload, record->length);
	r = end(t, at, record->type, record->bucket, &record->account, &record->object);
	if (r)
		return r;
	if (row->guard != TXN_GUARD_NONE)
		take_for_granted(t, row->guard, row->expected);
	rows = txn_records(t, &n);
	rows[n - 1].source = row->source;
	rows[n - 1].mail = row->mail;
	rows[n - 1].skipped = row->skipped;
	rows[n - 1].is_exclusive = row->is_exclusive;
	t->guarded |= row->is_exclusive;
	t->removes |= record->type == RECORD_MAILBOX_REMOVED || record->type == RECORD_ACCOUNT_REMOVED;
	return 0;
}

static struct record_text text_of(const char *text)
{
	size_t n = strlen(text);

	return (struct record_text){ text, n > UINT16_MAX ? UINT16_MAX : (uint16_t)n };
}

/* The entry of a hidden account keeps the filing in its text, for the hand-over. */
static int entry_put_filed(struct store_txn *t, struct record_entry *e, const struct store_delivery *d)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { .limit = UINT16_MAX };

	if (d->mailbox || strchr(d->delivered_to, FILING_SEPARATOR))
		return -EINVAL;
	keel_buffer_puts(&text, d->delivered_to);
	if (filing_append(&text, d->filing))
		return text.failed;
	e->delivered_to = (struct record_text){ (const char *)text.data, (uint16_t)text.len };
	t->filtering = true;
	return record_put_entry(&t->small, e);
}

int txn_deliver_as(struct store_txn *t, struct store_body **body, const struct store_id *id,
		   const struct store_delivery *deliveries, size_t n)
{
	struct store_body *b = keel_take(*body);
	struct txn_record row = { .record = { .type = RECORD_BODY } };
	size_t rows;
	int error;

	if (!b || t->body || t->records.len || !n || n > UINT16_MAX - 1u) {
		store_body_free(&b);
		return -EINVAL;
	}
	t->body = b;
	row.record.bucket = deliveries[0].bucket;
	row.record.account = deliveries[0].account;
	row.record.object = id ? *id : store_new_id(t->store);
	error = body_finish(b, &row.record);
	if (error)
		return error;
	keel_buffer_reserve(&t->small, n * ENTRY_USUAL);
	keel_buffer_reserve(&t->records, (n + 1) * sizeof(row));
	error = keel_buffer_append(&t->records, &row, sizeof(row));
	if (error)
		return error;
	t->space += record_space(row.record.length);
	for (size_t i = 0; i < n; i++) {
		const struct store_delivery *d = &deliveries[i];
		/* A kept message is in the hidden INBOX, and its id is that of its former mailbox. */
		const struct store_id *former = store_id_has_kind(&d->account, STORE_KEPT) ? d->mailbox : NULL;
		struct record_entry e = { .uid = d->uid,
					  .flags = d->flags,
					  .date = d->date || d->dated ? d->date : (uint64_t)time(NULL),
					  .size = d->size,
					  .mailbox = d->mailbox && !former ? *d->mailbox : d->account,
					  .body = row.record.object,
					  .return_path = text_of(d->return_path),
					  .delivered_to = text_of(d->delivered_to),
					  .keywords = keywords_encode(d->keywords),
					  .uidl = text_of(d->uidl ? d->uidl : "") };
		size_t at;

		if (d->uid > STORE_IMPORTED_MAX || (d->uidl && !store_uidl_is_valid(d->uidl)))
			return -EINVAL;
		t->extended |= e.keywords.len || e.uidl.len;
		at = begin(t);
		error = d->filing ? entry_put_filed(t, &e, d) : record_put_entry(&t->small, &e);
		if (!error)
			error = end(t, at, RECORD_ENTRY, d->bucket, &d->account, former);
		if (error)
			return error;
		txn_records(t, &rows)[i + 1].mail = d->size;
		if (memcmp(&e.mailbox, &d->account, sizeof(e.mailbox))) {
			take_for_granted(t, TXN_GUARD_PLACE, 0);
			t->modern = true;
		} else if ((d->filing || (d->origin.lsn && strchr(d->delivered_to, FILING_SEPARATOR))) &&
			   !store_id_is_hidden(&d->account)) {
			take_for_granted(t, TXN_GUARD_FILING, 0);
		}
	}
	return 0;
}

int store_txn_expunge(struct store_txn *t, const struct store_account *account, const struct store_message *message)
{
	struct record_expunge e = { .target = message->lsn, .mailbox = message->mailbox };
	size_t at = begin(t);

	if (e.target > t->expunged)
		t->expunged = e.target;
	record_put_expunge(&t->small, &e);
	return end(t, at, RECORD_EXPUNGE, account->bucket, &account->id, &message->id);
}

int store_txn_expunge_present(struct store_txn *t, const struct store_account *account,
			      const struct store_message *message)
{
	const int r = store_txn_expunge(t, account, message);

	if (!r)
		take_for_granted(t, TXN_GUARD_PRESENT, 0);
	return r;
}

/* Does the transaction expunge this message already? Whoever moves some goes through them in order, so it is seldom looked for. */
static bool expunges(const struct store_txn *t, const struct store_message *message)
{
	size_t n;
	const struct txn_record *rows = txn_records(t, &n);

	if (message->lsn > t->expunged)
		return false;
	for (size_t i = 0; i < n; i++) {
		struct record_expunge e;

		if (rows[i].record.type == RECORD_EXPUNGE &&
		    !record_get_expunge(t->small.data + rows[i].at + RECORD_HEADER, rows[i].record.length, &e) &&
		    e.target == message->lsn)
			return true;
	}
	return false;
}

/* Puts the copy's payload, with what the index' row of the message says. */
static int put_copy(struct store_txn *t, const struct store_message *message, const struct store_id *mailbox,
		    uint32_t flags, uint64_t *size)
{
	const struct index_entry_key key = index_entry_key(&message->mailbox, message->lsn);
	struct index *ix = &t->store->index;
	MDB_txn *txn = index_read(ix);
	struct index_entry row;
	struct index_entry_texts texts;
	int r;

	if (!txn)
		return -EAGAIN;
	r = index_entry_get(ix, txn, &key, &row, &texts);
	if (!r) {
		const struct record_entry e = { .flags = flags,
						.date = row.date,
						.size = row.size,
						.mailbox = *mailbox,
						.body = row.body,
						.return_path = texts.return_path,
						.delivered_to = texts.delivered_to,
						.keywords = texts.keywords };

		*size = row.size;
		r = record_put_entry(&t->small, &e);
	}
	index_read_end(ix, &txn);
	return r;
}

int store_txn_copy(struct store_txn *t, const struct store_account *account, const struct store_message *message,
		   const struct store_id *mailbox, uint32_t flags)
{
	const size_t before = t->small.len;
	struct txn_record *rows;
	uint64_t size;
	size_t at, n;
	int r;

	/* The last reference would go before the new one comes, and the body with it. */
	if (expunges(t, message))
		return -EINVAL;
	at = begin(t);
	r = put_copy(t, message, mailbox, flags, &size);
	if (r == -ENOENT) { /* it may have come a moment ago */
		r = store_barrier(t->store);
		if (!r)
			r = put_copy(t, message, mailbox, flags, &size);
	}
	if (!r)
		r = end(t, at, RECORD_ENTRY, account->bucket, &account->id, NULL);
	if (r) {
		t->small.len = before;
		return r;
	}
	take_for_granted(t, TXN_GUARD_COPY, message->lsn);
	rows = txn_records(t, &n);
	rows[n - 1].source = message->mailbox;
	rows[n - 1].mail = size;
	t->modern = true;
	return 0;
}

int store_txn_flags(struct store_txn *t, const struct store_account *account, const struct store_message *message,
		    uint32_t flags)
{
	return txn_flags_put(t, account, message, flags, NULL);
}

int txn_flags_put(struct store_txn *t, const struct store_account *account, const struct store_message *message,
		  uint32_t flags, const struct store_keyword_set *keywords)
{
	const struct record_flags f = { .target = message->lsn,
					.mailbox = message->mailbox,
					.flags = flags,
					.uid = message->uid,
					.keywords = keywords_encode(keywords) };
	size_t at = begin(t);

	t->extended |= f.keywords.len != 0;
	record_put_flags(&t->small, &f);
	return end(t, at, RECORD_FLAGS, account->bucket, &account->id, &message->id);
}

int store_txn_account(struct store_txn *t, struct store_account *account)
{
	static const struct store_id none;
	bool fresh = !memcmp(&account->id, &none, sizeof(none));
	struct record_account a;
	size_t at;
	int error;

	if (fresh) {
		if (getrandom(account->id.octet, sizeof(account->id.octet), 0) != sizeof(account->id.octet))
			return -EIO;
		account->created = (uint64_t)time(NULL);
	}
	a = (struct record_account){ .flags = account->flags,
				     .quota = account->quota,
				     .created = account->created,
				     .address = text_of(account->address),
				     .hash = text_of(account->hash) };
	at = begin(t);
	record_put_account(&t->small, &a);
	error = end(t, at, RECORD_ACCOUNT, account->bucket, &account->id, &account->id);
	if (error)
		return error;
	take_for_granted(t, fresh ? TXN_GUARD_NEW : TXN_GUARD_SAME, account->lsn);
	t->kept |= kept_account_is_name(account->address);
	if (!fresh)
		return 0;
	/* INBOX has the account's id. UIDVALIDITY is the time: greater than any an address had before (RFC 9051 2.3.1.1). */
	struct record_mailbox m = { .uidvalidity = (uint32_t)account->created, .name = text_of("INBOX") };

	at = begin(t);
	record_put_mailbox(&t->small, &m);
	return end(t, at, RECORD_MAILBOX, account->bucket, &account->id, &account->id);
}

int store_txn_account_remove(struct store_txn *t, const struct store_account *account)
{
	size_t at = begin(t);
	int error;

	record_put_text(&t->small, account->address);
	error = end(t, at, RECORD_ACCOUNT_REMOVED, account->bucket, &account->id, &account->id);
	if (error)
		return error;
	take_for_granted(t, TXN_GUARD_THERE, 0);
	t->removes = true;
	return 0;
}

/* Domains belong to no account: their bucket comes from their name, by the rule for addresses. */
static uint16_t name_bucket(const char *name)
{
	uint8_t digest[EVP_MAX_MD_SIZE];
	unsigned n;

	if (!EVP_Digest(name, strlen(name), digest, &n, EVP_sha256(), NULL))
		return 0;
	return (uint16_t)(digest[0] << 4 | digest[1] >> 4);
}

int store_txn_domain(struct store_txn *t, const char *domain, bool remove)
{
	size_t at = begin(t);

	record_put_text(&t->small, domain);
	return end(t, at, remove ? RECORD_DOMAIN_REMOVED : RECORD_DOMAIN, name_bucket(domain), NULL, NULL);
}

int store_txn_alias(struct store_txn *t, const char *alias, uint16_t bucket, const char *const *targets)
{
	size_t at = begin(t);

	if (targets)
		record_put_alias(&t->small, alias, targets);
	else
		record_put_text(&t->small, alias);
	return end(t, at, targets ? RECORD_ALIAS : RECORD_ALIAS_REMOVED, bucket, NULL, NULL);
}

int store_txn_alias_if(struct store_txn *t, const char *alias, uint16_t bucket, const char *const *targets,
		       uint64_t digest)
{
	const int error = store_txn_alias(t, alias, bucket, targets);

	if (error)
		return error;
	take_for_granted(t, TXN_GUARD_SAME, digest);
	t->links = true;
	return 0;
}

int store_txn_link(struct store_txn *t, const char *name, uint16_t bucket, const char *ref, uint64_t lsn)
{
	const char *const targets[] = { ref, NULL };
	const int error = store_txn_alias(t, name, bucket, ref ? targets : NULL);

	if (error)
		return error;
	take_for_granted(t, ref ? TXN_GUARD_NEW : TXN_GUARD_SAME, lsn);
	t->links = true;
	return 0;
}

/* ---- mailboxes ------------------------------------------------------------------------------------- */

int store_txn_mailbox(struct store_txn *t, const struct store_account *account, struct store_mailbox *mailbox)
{
	static const struct store_id none;
	const bool fresh = !memcmp(&mailbox->id, &none, sizeof(none));
	const struct record_mailbox m = { .name = { mailbox->name, (uint16_t)strnlen(mailbox->name, STORE_NAME_MAX) } };
	struct store_id id = mailbox->id;
	size_t at;
	int r;

	if (!memcmp(&id, &account->id, sizeof(id)))
		return -EINVAL;
	if (fresh && getrandom(id.octet, sizeof(id.octet), 0) != sizeof(id.octet))
		return -EIO;
	at = begin(t);
	record_put_mailbox(&t->small, &m);
	r = end(t, at, RECORD_MAILBOX, account->bucket, &account->id, &id);
	if (r)
		return r;
	take_for_granted(t, TXN_GUARD_NAME, !fresh); /* which also gives it its UIDVALIDITY */
	t->modern = true;
	mailbox->id = id;
	mailbox->account = account->id;
	return 0;
}

int txn_mailbox_put(struct store_txn *t, const struct store_account *account, const struct store_mailbox *mailbox)
{
	const struct record_mailbox m = { .uidvalidity = mailbox->uidvalidity, .name = text_of(mailbox->name) };
	const size_t at = begin(t);

	record_put_mailbox(&t->small, &m);
	return end(t, at, RECORD_MAILBOX, account->bucket, &account->id, &mailbox->id);
}

/* The mailbox' name, and the LSN of the record that gave it. */
static int mailbox_name_read(struct store *store, const struct index_mailbox_key *key, char name[STORE_NAME_MAX],
			     uint64_t *lsn)
{
	struct index *ix = &store->index;
	struct index_mailbox row;
	const uint8_t *text;
	size_t len;
	int r = store_barrier(store);
	MDB_txn *txn = r ? NULL : index_read(ix);

	if (!txn)
		return r ? r : -EAGAIN;
	r = index_get(ix, txn, INDEX_MAILBOX, key, sizeof(*key), &row, sizeof(row), NULL, NULL);
	if (!r)
		r = index_get(ix, txn, INDEX_NAME, key, sizeof(*key), NULL, 0, &text, &len);
	if (!r) {
		snprintf(name, STORE_NAME_MAX, "%.*s", (int)len, text);
		*lsn = row.lsn;
	}
	index_read_end(ix, &txn);
	return r;
}

int store_txn_mailbox_import(struct store_txn *t, const struct store_account *account, const struct store_id *mailbox,
			     uint32_t uidvalidity, uint32_t uidnext)
{
	struct store_mailbox imported = { .id = *mailbox, .uidvalidity = uidvalidity };
	uint64_t lsn = 0;
	size_t at;
	int r;

	if (!uidvalidity || uidvalidity > STORE_IMPORTED_MAX || !uidnext || uidnext > STORE_IMPORTED_MAX)
		return -EINVAL;
	r = mailbox_name_read(t->store, &(struct index_mailbox_key){ account->id, *mailbox }, imported.name, &lsn);
	if (!r)
		r = txn_mailbox_put(t, account, &imported);
	if (r)
		return r;
	take_for_granted(t, TXN_GUARD_UNUSED, lsn);
	at = begin(t);
	record_put_counter(&t->small, &(struct record_counter){ .uidvalidity = uidvalidity,
								.uidnext = uidnext,
								.modseq = STORE_IMPORTED_MODSEQ });
	return end(t, at, RECORD_COUNTER, account->bucket, &account->id, mailbox);
}

int store_txn_mailbox_remove(struct store_txn *t, const struct store_account *account, const struct store_id *mailbox)
{
	size_t at;
	int r;

	if (!memcmp(mailbox, &account->id, sizeof(*mailbox)))
		return -EINVAL;
	at = begin(t);
	keel_buffer_le32(&t->small, 0); /* its UIDVALIDITY: the guard's */
	r = end(t, at, RECORD_MAILBOX_REMOVED, account->bucket, &account->id, mailbox);
	if (r)
		return r;
	take_for_granted(t, TXN_GUARD_GONE, 0);
	t->removes = true;
	return 0;
}

int store_txn_subscribe(struct store_txn *t, const struct store_account *account, const char *name, bool on)
{
	size_t at = begin(t);

	record_put_text(&t->small, name);
	return end(t, at, on ? RECORD_SUBSCRIPTION : RECORD_SUBSCRIPTION_REMOVED, account->bucket, &account->id, NULL);
}

int store_txn_keyword(struct store_txn *t, const struct store_account *account, unsigned index, const char *name)
{
	const struct record_keyword k = { .index = (uint16_t)index, .name = text_of(name) };
	size_t at;
	int r;

	if (index >= STORE_KEYWORDS)
		return -EINVAL;
	t->extended |= index >= STORE_FLAG_KEYWORDS;
	at = begin(t);
	record_put_keyword(&t->small, &k);
	r = end(t, at, RECORD_KEYWORD, account->bucket, &account->id, NULL);
	if (!r)
		take_for_granted(t, TXN_GUARD_KEYWORD, 0);
	return r;
}
