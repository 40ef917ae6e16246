/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The number of outside recipients to which an account may send, and the stored form of an account's own. Pure. */
#ifndef PORCUPINED_MAIL_QUEUE_LIMIT_H
#define PORCUPINED_MAIL_QUEUE_LIMIT_H

#include "tools/lib/keel/buffer.h"

#define QUEUE_LIMIT_KEY "sending/limit" /* a property of the account */
#define QUEUE_LIMIT_MAX 100000000
#define QUEUE_LIMIT_DEFAULT UINT64_MAX /* in an account's own limit: the setting applies */

enum queue_period { QUEUE_HOUR, QUEUE_DAY, QUEUE_PERIODS };

struct queue_limit {
	uint64_t recipients[QUEUE_PERIODS]; /* 0 is unlimited */
};

/* Appends a word for each period, with a space between them: a number, or "-" for the default. Returns 0 or -errno. */
int queue_limit_format(struct keel_buffer *out, const struct queue_limit *limit);
/* Changes only the periods for which the value has a valid number. */
void queue_limit_parse(const void *value, size_t len, struct queue_limit *limit);

#endif
