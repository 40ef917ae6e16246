// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/cluster/placement/record.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

void cluster_records_free(struct cluster_records *records)
{
	for (unsigned i = 0; i < records->count; i++)
		free(records->of[i].value);
	free(records->of);
	*records = (struct cluster_records){ 0 };
}

int cluster_records_copy(struct cluster_records *copy, const struct cluster_records *records)
{
	*copy = (struct cluster_records){ 0 };
	for (unsigned i = 0; i < records->count; i++) {
		const struct cluster_record *record = &records->of[i];

		if (cluster_records_put(copy, record->key, record->value, record->len)) {
			cluster_records_free(copy);
			return -ENOMEM;
		}
	}
	return 0;
}

static int record_compare(const struct cluster_record *record, const char *key)
{
	const size_t size = strlen(key) + 1;

	return memcmp(record->key, key, size < sizeof(record->key) ? size : sizeof(record->key));
}

/* The place that the key has, or would have. */
static unsigned records_search(const struct cluster_records *records, const char *key)
{
	unsigned at = 0;

	while (at < records->count && record_compare(&records->of[at], key) < 0)
		at++;
	return at;
}

const struct cluster_record *cluster_records_find(const struct cluster_records *records, const char *key)
{
	const unsigned at = records_search(records, key);

	return at < records->count && !record_compare(&records->of[at], key) ? &records->of[at] : NULL;
}

static bool key_valid(const char *key)
{
	for (const char *at = key; *at; at++)
		if ((unsigned char)*at <= ' ' || (unsigned char)*at > '~')
			return false;
	return *key && strlen(key) < CLUSTER_KEY_SIZE;
}

int cluster_records_put(struct cluster_records *records, const char *key, const void *value, size_t len)
{
	const struct cluster_record *old = cluster_records_find(records, key);
	const unsigned at = records_search(records, key);
	size_t bytes = CLUSTER_KEY_SIZE + len;
	struct cluster_record record = { .len = len };

	if (!key_valid(key))
		return -EINVAL;
	for (unsigned i = 0; i < records->count; i++)
		if (&records->of[i] != old)
			bytes += CLUSTER_KEY_SIZE + records->of[i].len;
	if (len > CLUSTER_VALUE_MAX || bytes > (size_t)CLUSTER_RECORDS_BYTES_MAX)
		return -ENOSPC;
	memcpy(record.key, key, strlen(key));
	record.value = calloc(1, len + 1);
	if (!record.value)
		return -ENOMEM;
	if (len)
		memcpy(record.value, value, len);
	if (old) {
		free(old->value);
	} else {
		struct cluster_record *of = realloc(records->of, (records->count + 1) * sizeof(*of));

		if (!of) {
			free(record.value);
			return -ENOMEM;
		}
		memmove(of + at + 1, of + at, (records->count - at) * sizeof(*of));
		records->of = of;
		records->count++;
	}
	records->of[at] = record;
	return 0;
}

void cluster_records_delete(struct cluster_records *records, const char *key)
{
	const unsigned at = records_search(records, key);

	if (!cluster_records_find(records, key))
		return;
	free(records->of[at].value);
	records->count--;
	memmove(records->of + at, records->of + at + 1, (records->count - at) * sizeof(*records->of));
}
