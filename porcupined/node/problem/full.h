/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The accounts whose quota has turned senders away. A table is a JSON object by account, and each member has the time
 * "seen" and the object "senders", with the size of each sender's message. No I/O.
 */
#ifndef PORCUPINED_NODE_PROBLEM_FULL_H
#define PORCUPINED_NODE_PROBLEM_FULL_H

#include <jansson.h>
#include <stdint.h>

#define FULL_SENDERS_MIN 3
#define FULL_ACCOUNTS_MAX 64

/* Keeps the newest accounts, each with its newest senders. 'sender' is a hash. */
void full_table_note(json_t *table, const char *account, uint32_t sender, uint64_t size, int64_t now);
void full_table_expire(json_t *table, int64_t before);
/* Adds the senders of another node's table, which may be NULL or malformed. */
void full_table_merge(json_t *table, json_t *other);
/* These take a member of a table, or NULL. The second returns 'fallback' if it has no senders. */
size_t full_account_senders(const json_t *account);
uint64_t full_account_smallest_size(const json_t *account, uint64_t fallback);

#endif
