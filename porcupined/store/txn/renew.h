/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Numbers that no client knows yet, for a store that may lack its latest changes. */
#ifndef PORCUPINED_STORE_TXN_RENEW_H
#define PORCUPINED_STORE_TXN_RENEW_H

#include "porcupined/store/store.h"

/* Raises the mailbox's UIDNEXT to that value, and its MODSEQ above any that it can have had. */
int txn_mailbox_advance(struct store_txn *txn, const struct store_account *account, const struct store_id *mailbox,
			uint32_t uidnext);
/* The same for a mailbox that the transaction creates. */
int txn_mailbox_start(struct store_txn *txn, const struct store_account *account, const struct store_id *mailbox,
		      uint32_t uidvalidity, uint32_t uidnext);
/* Skips the UIDs and MODSEQs that any mailbox may have assigned since that Unix time. No other writer may be active. */
int store_counters_raise(struct store *store, uint64_t since);

#endif
