/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * What a transaction takes for granted about accounts, mailboxes and messages is looked at again on the commit thread, behind all that was
 * committed before: between a caller's look and its commit they may have been changed, removed, or made by somebody else.
 */
#include <errno.h>
#include <string.h>
#include <strings.h>

#include "porcupined/store/index/link.h"

/* One record of an account against the row that its address has now. */
static int check(const struct txn_record *row, int found, const struct index_account *now)
{
	if (found && found != -ENOENT)
		return found;
	if (row->guard == TXN_GUARD_NEW)
		return found ? 0 : -EEXIST;
	if (found || memcmp(&now->id, &row->record.object, sizeof(now->id)))
		return -ENOENT;
	return row->guard == TXN_GUARD_SAME && now->lsn != row->expected ? -ESTALE : 0;
}

static int address_of(const struct txn_record *row, const uint8_t *payload, struct record_text *address)
{
	struct record_account account;
	int r;

	if (row->record.type == RECORD_ACCOUNT_REMOVED)
		return record_get_text(payload, row->record.length, address);
	r = record_get_account(payload, row->record.length, &account);
	if (!r)
		*address = account.address;
	return r;
}

/* A record whose address is not its account's renames the account, unless it was read before another rename. */
static int guard_rename(struct index *ix, MDB_txn *txn, struct store_txn *t, const struct txn_record *row,
			struct record_text address)
{
	struct record_text former;
	struct index_account now;
	const int r = link_account_get(ix, txn, &row->record.object, &former, &now);

	if (r)
		return r;
	if (now.lsn != row->expected)
		return -ESTALE;
	if (now.bucket != row->record.bucket)
		return -EINVAL;
	t->links = true;
	t->kept |= address.len && kept_account_is_name(address.at);
	return link_guard_address(ix, txn, address, &row->record.object);
}

static int guard_account(struct index *ix, MDB_txn *txn, struct store_txn *t, const struct txn_record *row,
			 const uint8_t *payload)
{
	struct record_text address;
	struct index_account now;
	int r;

	if (row->record.type == RECORD_ALIAS || row->record.type == RECORD_ALIAS_REMOVED) {
		t->links = true;
		return link_guard(ix, txn, row, payload);
	}
	r = address_of(row, payload, &address);
	if (r)
		return r;
	r = check(row, index_get(ix, txn, INDEX_ACCOUNT, address.at, address.len, &now, sizeof(now), NULL, NULL), &now);
	if (r == -ENOENT && row->guard == TXN_GUARD_SAME)
		return guard_rename(ix, txn, t, row, address);
	if (!r && row->guard == TXN_GUARD_NEW)
		return link_guard_address(ix, txn, address, &row->record.object);
	return r;
}

int store_txn_exclusive(struct store_txn *t)
{
	size_t n;
	struct txn_record *rows = txn_records(t, &n);

	/* A new account's mailboxes follow its record. */
	while (n--) {
		if (rows[n].record.type != RECORD_ACCOUNT && rows[n].record.type != RECORD_ALIAS)
			continue;
		rows[n].is_exclusive = true;
		t->guarded = true;
		return 0;
	}
	return -EINVAL;
}

static int guard_no_alias(struct index *ix, MDB_txn *txn, struct record_text address)
{
	const int r = index_get(ix, txn, INDEX_ALIAS, address.at, address.len, NULL, 0, NULL, NULL);

	if (r == -ENOENT)
		return 0;
	return r ? r : -EEXIST;
}

/* An account would hide an alias that another node has just put at its address. */
static int guard_exclusive(struct index *ix, MDB_txn *txn, const struct txn_record *row, const uint8_t *payload)
{
	static const struct store_id no_account;
	struct record_alias alias = { 0 };
	struct record_text name;
	int r;

	if (row->record.type == RECORD_ACCOUNT) {
		r = address_of(row, payload, &name);
	} else {
		r = record_get_alias(payload, row->record.length, &alias);
		name = alias.alias;
	}
	if (r || name.len < 2 || name.len >= STORE_ADDRESS_MAX)
		return -EINVAL;
	if (row->record.type == RECORD_ACCOUNT)
		return guard_no_alias(ix, txn, name);
	if (account_link_is_name(name.at))
		return guard_no_alias(ix, txn, (struct record_text){ name.at + 1, (uint16_t)(name.len - 1) });
	return link_guard_address(ix, txn, name, &no_account);
}

/* The message is there, with its body, and so is the mailbox that it is to be in, too. */
static int guard_copy(struct index *ix, MDB_txn *txn, const struct txn_record *row, const uint8_t *payload)
{
	const struct index_entry_key from = index_entry_key(&row->source, row->expected);
	struct index_mailbox_key to = { .account = row->record.account };
	struct index_mailbox mailbox;
	struct index_entry entry;
	struct index_body body;
	struct record_entry e;
	int r = record_get_entry(payload, row->record.length, &e);

	if (r)
		return r;
	to.mailbox = e.mailbox;
	r = index_get(ix, txn, INDEX_MAILBOX, &to, sizeof(to), &mailbox, sizeof(mailbox), NULL, NULL);
	if (!r)
		r = index_get(ix, txn, INDEX_ENTRY, &from, sizeof(from), &entry, sizeof(entry), NULL, NULL);
	if (r || memcmp(&entry.body, &e.body, sizeof(e.body)) != 0)
		return r ? r : -EINVAL;
	r = index_get(ix, txn, INDEX_BODY, &e.body, sizeof(e.body), &body, sizeof(body), NULL, NULL);
	return r == -ENOENT ? -EBADMSG : r; /* its record was damaged */
}

static int guard_unused(struct index *ix, MDB_txn *txn, const struct txn_record *row)
{
	const struct index_mailbox_key key = { row->record.account, row->record.object };
	struct index_mailbox mailbox;
	const int r = index_get(ix, txn, INDEX_MAILBOX, &key, sizeof(key), &mailbox, sizeof(mailbox), NULL, NULL);

	return r ? r : mailbox.uidnext != 1 ? -ENOTEMPTY : mailbox.lsn != row->expected ? -ESTALE : 0;
}

/* Mail that has arrived since the mailbox's messages were kept would be lost with it. */
static int guard_unchanged(struct index *ix, MDB_txn *txn, const struct txn_record *row)
{
	const struct index_mailbox_key key = { row->record.account, row->record.object };
	struct index_mailbox mailbox;
	const int r = index_get(ix, txn, INDEX_MAILBOX, &key, sizeof(key), &mailbox, sizeof(mailbox), NULL, NULL);

	if (r)
		return r;
	return mailbox.uidnext == row->expected ? 0 : -ESTALE;
}

static int guard_present(struct index *ix, MDB_txn *txn, const struct txn_record *row, const uint8_t *payload)
{
	struct record_expunge e;
	struct index_entry_key key;
	int r;

	if (record_get_expunge(payload, row->record.length, &e))
		return -EINVAL;
	key = index_entry_key(&e.mailbox, e.target);
	r = index_get(ix, txn, INDEX_MAILBOX, &(struct index_mailbox_key){ row->record.account, e.mailbox },
		      sizeof(struct index_mailbox_key), NULL, 0, NULL, NULL);
	return r ? r : index_get(ix, txn, INDEX_ENTRY, &key, sizeof(key), NULL, 0, NULL, NULL);
}

static bool same_word(const struct record_text *a, const char *b, size_t len)
{
	return a->len == len && !strncasecmp(a->at, b, len);
}

/* Neither the index nor the transaction's records before this one have the place or the name. */
static int guard_keyword(struct index *ix, MDB_txn *txn, const struct store_txn *t, size_t at)
{
	size_t n;
	const struct txn_record *rows = txn_records(t, &n);
	const struct store_id *account = &rows[at].record.account;
	const struct index_mailbox_key inbox = { *account, *account };
	struct record_keyword k, other;
	struct index_mailbox mailbox;
	int r = record_get_keyword(t->small.data + rows[at].at + RECORD_HEADER, rows[at].record.length, &k);

	if (!r)
		r = index_get(ix, txn, INDEX_MAILBOX, &inbox, sizeof(inbox), &mailbox, sizeof(mailbox), NULL, NULL);
	for (uint32_t i = 0; !r && i < STORE_KEYWORDS; i++) {
		const struct index_keyword_key key = { *account, i };
		const uint8_t *name;
		uint64_t lsn;
		size_t len;

		r = index_get(ix, txn, INDEX_KEYWORD, &key, sizeof(key), &lsn, sizeof(lsn), &name, &len);
		if (!r && (i == k.index || same_word(&k.name, (const char *)name, len)))
			return -EEXIST;
		r = r == -ENOENT ? 0 : r;
	}
	for (size_t i = 0; !r && i < at; i++)
		if (rows[i].guard == TXN_GUARD_KEYWORD && !memcmp(&rows[i].record.account, account, sizeof(*account)) &&
		    !record_get_keyword(t->small.data + rows[i].at + RECORD_HEADER, rows[i].record.length, &other) &&
		    (other.index == k.index || same_word(&k.name, other.name.at, other.name.len)))
			return -EEXIST;
	return r;
}

int guard_places(struct store *store, const struct store_txn *t)
{
	size_t n;
	const struct txn_record *rows = txn_records(t, &n);
	int r = 0;

	for (size_t i = 0; !r && i < n; i++) {
		struct store_id mailbox = rows[i].record.object;

		if (rows[i].guard != TXN_GUARD_PLACE)
			continue;
		if (rows[i].record.type == RECORD_ENTRY)
			memcpy(&mailbox, t->small.data + rows[i].at + RECORD_HEADER + RECORD_ENTRY_MAILBOX,
			       sizeof(mailbox));
		r = uid_known(store, &rows[i].record.account, &mailbox);
	}
	return r;
}

int guard(struct store *store, struct store_txn *t)
{
	struct index *ix = &store->index;
	bool named = false;
	size_t n;
	const struct txn_record *rows = txn_records(t, &n);
	int r = store_barrier(store);
	MDB_txn *txn;

	if (r)
		return r;
	txn = index_read(ix);
	if (!txn)
		return -EAGAIN;
	for (size_t i = 0; i < n && !r; i++) {
		const uint8_t *payload = t->small.data + rows[i].at + RECORD_HEADER;

		switch (rows[i].guard) {
		case TXN_GUARD_NEW:
		case TXN_GUARD_THERE:
		case TXN_GUARD_SAME:
			r = guard_account(ix, txn, t, &rows[i], payload);
			break;
		case TXN_GUARD_COPY:
			r = guard_copy(ix, txn, &rows[i], payload);
			break;
		case TXN_GUARD_KEYWORD:
			r = guard_keyword(ix, txn, t, i);
			break;
		case TXN_GUARD_UNUSED:
			r = guard_unused(ix, txn, &rows[i]);
			break;
		case TXN_GUARD_NAME:
			named = true;
			break;
		case TXN_GUARD_GONE:
			named = true;
			if (rows[i].expected)
				r = guard_unchanged(ix, txn, &rows[i]);
			break;
		case TXN_GUARD_PRESENT:
			r = guard_present(ix, txn, &rows[i], payload);
			break;
		case TXN_GUARD_OWNER: /* properties_check() */
		case TXN_GUARD_ABSENT:
		case TXN_GUARD_CURRENT:
		case TXN_GUARD_FILING: /* filing_resolve() */
		case TXN_GUARD_PLACE:  /* guard_places() */
		case TXN_GUARD_MARK:   /* hidden_check() */
		case TXN_GUARD_NONE:
			break;
		}
		if (!r && rows[i].is_exclusive)
			r = guard_exclusive(ix, txn, &rows[i], payload);
	}
	if (!r && named)
		r = guard_names(store, txn, t);
	index_read_end(ix, &txn);
	return r;
}
