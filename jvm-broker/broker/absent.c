// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/absent.h"

#include <string.h>
#include <time.h>

void absent_init(struct absent *table)
{
	pthread_mutex_init(&table->lock, NULL);
	absent_clear(table);
}

void absent_exit(struct absent *table)
{
	pthread_mutex_destroy(&table->lock);
}

static struct absent_slot *absent_slot(struct absent *table, const char *name, uint8_t key[DIGEST_SHA256_LEN])
{
	digest_sha256(name, strlen(name), key);
	return &table->slots[(key[0] << 8 | key[1]) % ABSENT_SLOTS];
}

void absent_set(struct absent *table, const char *name, bool absent)
{
	uint8_t key[DIGEST_SHA256_LEN];
	struct absent_slot *slot = absent_slot(table, name, key);

	pthread_mutex_lock(&table->lock);
	if (absent)
		memcpy(slot->key, key, sizeof(key));
	if (!memcmp(slot->key, key, sizeof(key)))
		slot->since = absent ? (uint64_t)time(NULL) : 0;
	pthread_mutex_unlock(&table->lock);
}

bool absent_contains(struct absent *table, const char *name, uint64_t max_age_seconds)
{
	uint8_t key[DIGEST_SHA256_LEN];
	const struct absent_slot *slot = absent_slot(table, name, key);
	bool found;

	pthread_mutex_lock(&table->lock);
	found = slot->since && !memcmp(slot->key, key, sizeof(key)) &&
		(uint64_t)time(NULL) - slot->since < max_age_seconds;
	pthread_mutex_unlock(&table->lock);
	return found;
}

void absent_clear(struct absent *table)
{
	pthread_mutex_lock(&table->lock);
	memset(table->slots, 0, sizeof(table->slots));
	pthread_mutex_unlock(&table->lock);
}
