// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/index/display_name_index.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "porcupined/mail/value/display_name.h"
#include "porcupined/store/index/link.h"
#include "porcupined/store/index/query_index.h"

struct change {
	struct index *ix;
	MDB_txn *txn;
	bool is_present;
	char mark;
	uint16_t bucket;
	struct display_name name;
};

static int term_write(const char *term, void *arg)
{
	const struct change *change = arg;
	char position[STORE_ADDRESS_MAX];

	snprintf(position, sizeof(position), "%.*s%c%s", DISPLAY_TERM_SIZE - 1, term, change->mark,
		 change->name.address);
	return query_index_write(change->ix, change->txn, STORE_SET_NAMED, position,
				 change->is_present ? &change->bucket : NULL);
}

/* A removed account has no rows. The hidden name of one may be longer than any address. */
static int own_write(struct change *change, struct record_text address, const struct index_account *row)
{
	if (address.len >= sizeof(change->name.address))
		return 0;
	*(char *)mempcpy(change->name.address, address.at, address.len) = '\0';
	if (!(query_account_sets(change->name.address, row->flags, row->bucket) & 1u << STORE_SET_USERS))
		return 0;
	change->mark = DISPLAY_MARK_OWN;
	change->bucket = row->bucket;
	return display_terms_visit(change->name.words, term_write, change);
}

static int account_write(struct index *ix, MDB_txn *txn, struct record_text address, const struct index_account *row,
			 bool is_present)
{
	struct property_found found = { row->id, { DISPLAY_NAME_KEY, sizeof(DISPLAY_NAME_KEY) - 1 } };
	struct change change = { ix, txn, is_present };
	const int ret = property_get(ix, txn, &found);

	if (ret)
		return ret == -ENOENT ? 0 : ret;
	display_name_parse(found.value, found.len, &change.name);
	return own_write(&change, address, row);
}

int display_index_account(struct index *ix, MDB_txn *txn, struct record_text address, const struct index_account *row)
{
	struct index_account old;
	int ret = index_get(ix, txn, INDEX_ACCOUNT, address.at, address.len, &old, sizeof(old), NULL, NULL);

	if (!ret && row && !memcmp(&old.id, &row->id, sizeof(old.id)) && old.bucket == row->bucket)
		return 0;
	if (!ret)
		ret = account_write(ix, txn, address, &old, false);
	if (ret && ret != -ENOENT)
		return ret;
	return row ? account_write(ix, txn, address, row, true) : 0;
}

static bool key_begins(struct record_text key, const char *prefix)
{
	return key.len >= strlen(prefix) && !memcmp(key.at, prefix, strlen(prefix));
}

int display_index_property(struct index *ix, MDB_txn *txn, const struct property_found *found, bool is_present)
{
	const bool is_own = found->key.len == strlen(DISPLAY_NAME_KEY) && key_begins(found->key, DISPLAY_NAME_KEY);
	struct record_text address;
	struct index_account row;
	struct change change;
	int ret;

	if (!is_own && !key_begins(found->key, DISPLAY_NAME_ENTRY_KEY))
		return 0;
	change = (struct change){ ix, txn, is_present, DISPLAY_MARK_ENTRY, (uint16_t)found->row.bucket };
	display_name_parse(found->value, found->len, &change.name);
	if (!is_own)
		return display_terms_visit(change.name.words, term_write, &change);
	ret = link_account_get(ix, txn, &found->account, &address, &row);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	return own_write(&change, address, &row);
}
