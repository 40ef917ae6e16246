/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The memory that the IMAP sessions of one account hold together on this node (limits.memory_per_user). Thread-safe. */
#ifndef PORCUPINED_FRONT_ACCESS_IMAP_ALLOWANCE_H
#define PORCUPINED_FRONT_ACCESS_IMAP_ALLOWANCE_H

#include <stdbool.h>
#include <stddef.h>

#include "porcupined/mail/mail.h"

/* One holder's part of the sum; its calls must not overlap. Zeroed, it has no limit. */
struct allowance {
	struct allowance_sum *sum;
	size_t limit, held;
};

/* limit: bytes, 0 = none. Returns 0 or -ENOMEM. */
int allowance_init(struct allowance *allowance, const struct store_id *account, size_t limit);
void allowance_exit(struct allowance *allowance);
/* Records the bytes that the holder has now. */
void allowance_set(struct allowance *allowance, size_t held);
/* Adds bytes until the next allowance_set(), unless the account has reached the limit without them. */
bool allowance_reserve(struct allowance *allowance, size_t more);
bool allowance_is_spent(const struct allowance *allowance);

#endif
