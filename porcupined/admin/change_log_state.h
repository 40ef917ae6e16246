/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The keys of the history's entries: the ring's prefix, then a stamp by which the newest sorts first. */
#ifndef PORCUPINED_ADMIN_CHANGE_LOG_STATE_H
#define PORCUPINED_ADMIN_CHANGE_LOG_STATE_H

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "porcupined/mail/value/types.h"

#define CHANGE_KEY "history/"
/* Of an account. A user's own changes cannot displace those of the staff. */
#define CHANGE_RING_OWN "own"
#define CHANGE_RING_STAFF "staff"
/* Of the queue's account, which also has a ring for each domain. */
#define CHANGE_RING_SITE "!"

static inline const char *change_ring_prefix(const char *ring, char out[STORE_PROPERTY_KEY_MAX])
{
	snprintf(out, STORE_PROPERTY_KEY_MAX, CHANGE_KEY "%.255s/", ring);
	return out;
}

/* Appends the stamp of a time in microseconds. */
static inline void change_key_stamp(char key[STORE_PROPERTY_KEY_MAX], uint64_t time, uint32_t salt)
{
	const size_t len = strlen(key);

	snprintf(key + len, STORE_PROPERTY_KEY_MAX - len, "%016" PRIx64 "%08" PRIx32, ~time, salt);
}

#endif
