/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_FRONT_DELIVERY_FILTER_LIMIT_H
#define PORCUPINED_FRONT_DELIVERY_FILTER_LIMIT_H

#include "porcupined/mail/mail.h"
#include "porcupined/mail/queue/limit.h"

/* Any thread. The key, in TALLY_SENDING, of the bucket that an account's scripts wait for. Its submissions fill it too. */
uint64_t filter_limit_key(const struct store_id *account, const struct queue_limit *limit, enum queue_period period);

#endif
