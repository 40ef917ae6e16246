/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The index's side of renamed accounts and their links; private to the store. See account_ref.h. */
#ifndef PORCUPINED_STORE_INDEX_LINK_H
#define PORCUPINED_STORE_INDEX_LINK_H

#include "porcupined/mail/value/account_ref.h"
#include "porcupined/store/state.h"

/* Gives the link with that name in the form of an account. Returns 0, -ENOENT or an error of the index. */
int link_get(struct index *ix, MDB_txn *txn, struct record_text name, struct store_account *out);
/* Finds an account by its id. *address points into the index. Returns 0, -ENOENT or an error of the index. */
int link_account_get(struct index *ix, MDB_txn *txn, const struct store_id *id, struct record_text *address,
		     struct index_account *row);
/* Returns -EEXIST if the address has an account or a link other than those of id. */
int link_guard_address(struct index *ix, MDB_txn *txn, struct record_text address, const struct store_id *id);
/* In address.c. Returns -ESTALE unless the alias, which may be absent, has that store_alias_digest(). */
int alias_guard(struct index *ix, MDB_txn *txn, struct record_text name, uint64_t digest);
/* The guard of a record that puts or removes a link, or an alias on a condition. */
int link_guard(struct index *ix, MDB_txn *txn, const struct txn_record *row, const uint8_t *payload);

#endif
