/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_STORE_LOCAL_QUOTA_H
#define PORCUPINED_STORE_LOCAL_QUOTA_H

#include <stdbool.h>

#include "porcupined/store/store.h"

/* Would size octets more go over the quota (octets, 0 = none)? A mailbox that cannot be counted is not called full. */
bool quota_full(struct store *store, const struct store_id *account, uint64_t quota, uint64_t size);
/* The same for a delivery. RFC 5321 4.5.1 wants a postmaster reachable, so its account may exceed the quota a little. */
bool quota_refuses(struct store *store, const struct store_account *account, uint64_t default_quota, uint64_t size);
/* Whether so many more messages, of so many octets together, are too much. Their number counts too, or copies of one octet would fill log and memory. */
bool quota_exceeded(struct store *store, const struct store_id *account, uint64_t quota, size_t n, uint64_t octets);

#endif
