/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rows of INDEX_SET that lead from a naming_key() to its holders. Functions return 0 or -errno. */
#ifndef PORCUPINED_STORE_INDEX_NAMING_INDEX_H
#define PORCUPINED_STORE_INDEX_NAMING_INDEX_H

#include "porcupined/mail/value/query.h"
#include "porcupined/store/index/property.h"

/* Precedes a change of the row of INDEX_ACCOUNT. row is the new one, or NULL. */
int naming_index_account(struct index *ix, MDB_txn *txn, struct record_text name, const struct index_account *row,
			 const void *hash);
/* Precedes a change of the row of INDEX_ALIAS. An alias without targets is a removed one. */
int naming_index_alias(struct index *ix, MDB_txn *txn, const struct record_alias *alias);
/* Adds or deletes the rows of a property, whose value may be borrowed from the index. */
int naming_index_property(struct index *ix, MDB_txn *txn, const struct property_found *found, bool is_present);
/* Answers a query of STORE_SET_NAMING_ALIASES or STORE_SET_NAMING_ACCOUNTS. */
int naming_index_visit(struct index *ix, MDB_txn *txn, const struct store_query *query,
		       const struct store_visitor *visitor);

#endif
