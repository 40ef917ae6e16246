/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_MAIL_QUOTA_H
#define PORCUPINED_MAIL_QUOTA_H

#include <stdbool.h>

#include "porcupined/store/store.h"

/* Would size octets more go over the quota (octets, 0 = none)? A mailbox that cannot be counted is not called full. */
bool quota_full(struct store *store, const struct store_id *account, uint64_t quota, uint64_t size);

#endif
