/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rows of STORE_SET_NAMED, which follow from an account's address and its name. Functions return 0 or -errno. */
#ifndef PORCUPINED_STORE_INDEX_DISPLAY_NAME_INDEX_H
#define PORCUPINED_STORE_INDEX_DISPLAY_NAME_INDEX_H

#include "porcupined/store/index/property.h"

/* Precedes a change of the row of INDEX_ACCOUNT. row is the new one, or NULL. */
int display_index_account(struct index *ix, MDB_txn *txn, struct record_text address, const struct index_account *row);
/* Adds or deletes the rows of a property, whose value may be borrowed from the index. */
int display_index_property(struct index *ix, MDB_txn *txn, const struct property_found *found, bool is_present);

#endif
