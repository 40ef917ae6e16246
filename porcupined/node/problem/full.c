// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/problem/full.h"

#include <stdio.h>
#include <sys/param.h>

/* A client can declare any size, which must not make an account with free space look full. */
#define SIZE_COUNTED_MAX (1 << 20)

/* An object keeps its members in the order of their addition. Takes over value. */
static void newest_set(json_t *object, const char *key, json_t *value, size_t max)
{
	json_object_del(object, key);
	json_object_set_new(object, key, value);
	if (json_object_size(object) > max)
		json_object_del(object, json_object_iter_key(json_object_iter(object)));
}

static json_t *senders_get(const json_t *table, const char *account)
{
	return json_incref(json_object_get(json_object_get(table, account), "senders")) ?: json_object();
}

void full_table_note(json_t *table, const char *account, uint32_t sender, uint64_t size, int64_t now)
{
	json_t *senders = senders_get(table, account);
	char key[16];

	snprintf(key, sizeof(key), "%x", sender);
	newest_set(senders, key, json_integer((json_int_t)MIN(size, SIZE_COUNTED_MAX)), FULL_SENDERS_MIN);
	newest_set(table, account, json_pack("{s:I, s:o}", "seen", (json_int_t)now, "senders", senders),
		   FULL_ACCOUNTS_MAX);
}

void full_table_expire(json_t *table, int64_t before)
{
	const char *account;
	json_t *row;
	void *next;

	json_object_foreach_safe(table, next, account, row)
		if (json_integer_value(json_object_get(row, "seen")) < before)
			json_object_del(table, account);
}

void full_table_merge(json_t *table, json_t *other)
{
	const char *account;
	json_t *row;

	json_object_foreach(other, account, row) {
		json_auto_t *more = json_deep_copy(json_object_get(row, "senders"));
		json_t *senders = senders_get(table, account);

		json_object_update(senders, more);
		json_object_set_new(table, account, json_pack("{s:o}", "senders", senders));
	}
}

size_t full_account_senders(const json_t *account)
{
	return json_object_size(json_object_get(account, "senders"));
}

uint64_t full_account_smallest_size(const json_t *account, uint64_t fallback)
{
	uint64_t smallest = SIZE_COUNTED_MAX;
	const char *sender;
	json_t *size;

	if (!full_account_senders(account))
		return fallback;
	json_object_foreach(json_object_get(account, "senders"), sender, size)
		smallest = MIN(smallest, (uint64_t)json_integer_value(size));
	return smallest;
}
