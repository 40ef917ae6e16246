/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table INDEX_SET, which orders the members of each enum store_set. It changes with INDEX_ACCOUNT and INDEX_ALIAS. */
#ifndef PORCUPINED_STORE_INDEX_QUERY_INDEX_H
#define PORCUPINED_STORE_INDEX_QUERY_INDEX_H

#include "porcupined/mail/value/query.h"
#include "porcupined/store/index/index.h"

/* Precedes a change of the row of INDEX_ACCOUNT. row is the new one, or NULL. name must not point into the index. */
int query_index_account(struct index *ix, MDB_txn *txn, struct record_text name, const struct index_account *row);
/* Follows a change of the row of INDEX_ALIAS. */
int query_index_alias(struct index *ix, MDB_txn *txn, struct record_text name);

/* address.c: passes the domain, alias or account of that name to the visitor. -EIO: it has no row. */
int address_visit(struct index *ix, MDB_txn *txn, enum store_set set, const char *name,
		  const struct store_visitor *visitor);
/* Adds the rows of a member of a set, or deletes them if bucket is NULL. */
int query_index_write(struct index *ix, MDB_txn *txn, enum store_set set, const char *name, const uint16_t *bucket);

#endif
