/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Where an account keeps its sender list. See Documentation/abi/store.md. */
#ifndef PORCUPINED_MAIL_VALUE_SENDERS_H
#define PORCUPINED_MAIL_VALUE_SENDERS_H

/* Beside enum store_account_flag, and in a target's flags: both properties exist, and the lsn is their revision. */
#define STORE_ACCOUNT_SENDERS (1u << 9)

#define SENDERS_KEY "senders/entries"
#define SITE_SENDERS_KEY "senders/site" /* of the account QUEUE_ADDRESS */
#define SENDERS_INDEX_KEY "senders/index"

#endif
