// SPDX-License-Identifier: GPL-2.0-or-later
/* Attributes of a mailbox: small numbers, one record each, of which the latest wins. */
#include <errno.h>
#include <string.h>
#include <sys/random.h>

#include "porcupined/store/index/apply.h"
#include "porcupined/store/state.h"

struct attribute_row {
	uint64_t lsn;
	uint64_t value;
};

int store_txn_attribute(struct store_txn *txn, const struct store_account *account, const struct store_id *mailbox,
			enum store_attribute kind, uint32_t value)
{
	const struct record_attribute payload = { kind, value };
	const struct txn_record row = { .record = { .type = RECORD_ATTRIBUTE,
						    .bucket = account->bucket,
						    .length = sizeof(payload),
						    .account = account->id,
						    .object = *mailbox } };

	return txn_record_append(txn, &row, &payload);
}

int store_txn_account_mailboxes(struct store_txn *txn, const struct store_account *account,
				const struct store_mailbox_names *names)
{
	int r = 0;

	for (size_t i = 0; !r && i < names->n; i++) {
		struct store_mailbox mailbox = { .uidvalidity = (uint32_t)account->created };

		if (getrandom(&mailbox.id, sizeof(mailbox.id), 0) != sizeof(mailbox.id))
			return -EIO;
		strcpy(mailbox.name, names->name[i]);
		r = txn_mailbox_put(txn, account, &mailbox);
		if (!r)
			r = store_txn_subscribe(txn, account, mailbox.name, true);
	}
	return r;
}

int attribute_apply(struct index *ix, MDB_txn *txn, const struct record *record, const uint8_t *payload)
{
	struct index_attribute_key key = { record->account, record->object };
	struct record_attribute attribute;
	struct index_mailbox mailbox;
	struct attribute_row row;
	int r = record_get_attribute(payload, record->length, &attribute);

	if (!r)
		r = mailbox_get(ix, txn, &key.account, &key.mailbox, &mailbox);
	if (r)
		return r == -ENOENT ? 0 : r;
	key.kind = attribute.kind;
	r = index_get(ix, txn, INDEX_ATTRIBUTE, &key, sizeof(key), &row, sizeof(row), NULL, NULL);
	if (r ? r != -ENOENT : row.lsn >= record->lsn)
		return r;
	row = (struct attribute_row){ record->lsn, attribute.value };
	return index_put(ix, txn, INDEX_ATTRIBUTE, &key, sizeof(key), &row, sizeof(row), NULL, 0);
}

int attributes_read(struct index *ix, MDB_txn *txn, struct store_mailbox *mailbox)
{
	struct attribute_row rows[STORE_ATTRIBUTES] = { { 0 } };

	for (uint32_t kind = 0; kind < STORE_ATTRIBUTES; kind++) {
		const struct index_attribute_key key = { mailbox->account, mailbox->id, kind };
		const int r =
			index_get(ix, txn, INDEX_ATTRIBUTE, &key, sizeof(key), &rows[kind], sizeof(*rows), NULL, NULL);

		if (r && r != -ENOENT)
			return r;
	}
	mailbox->uses = (uint32_t)rows[STORE_ATTRIBUTE_USES].value;
	mailbox->uses_lsn = rows[STORE_ATTRIBUTE_USES].lsn;
	mailbox->first_recent = (uint32_t)rows[STORE_ATTRIBUTE_FIRST_RECENT].value;
	return 0;
}
