// SPDX-License-Identifier: GPL-2.0-or-later
/* An entry is a binary string: the time of its expiry, and the records. Senders choose the keys; jansson seeds its hash. */
#include "porcupined/front/inbound/verification/dns_cache.h"

#include <string.h>
#include <sys/param.h>

#include "tools/lib/keel/cleanup.h"

#define ENTRY_OVERHEAD 192 /* bytes of jansson and malloc */

static void cache_reserve(struct dns_cache *cache, size_t bytes)
{
	if (!cache->young || cache->young_bytes + bytes > DNS_CACHE_BYTES / 2) {
		json_decref(cache->old);
		cache->old = cache->young;
		cache->young = json_object();
		cache->young_bytes = 0;
	}
	cache->young_bytes += bytes;
}

void dns_cache_add(struct dns_cache *cache, const char *key, const struct keel_buffer *records, uint32_t ttl,
		   uint64_t now_ms)
{
	const uint64_t expiry_ms = now_ms + (uint64_t)MIN(ttl, DNS_CACHE_TTL_MAX) * 1000;
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer entry = { .limit = DNS_CACHE_BYTES / 64 };

	if (!ttl)
		return;
	keel_buffer_append(&entry, &expiry_ms, sizeof(expiry_ms));
	if (keel_buffer_append(&entry, records->data, records->len))
		return;
	pthread_mutex_lock(&cache->lock);
	cache_reserve(cache, ENTRY_OVERHEAD + strlen(key) + entry.len);
	json_object_set_new_nocheck(cache->young, key, json_stringn_nocheck((const char *)entry.data, entry.len));
	pthread_mutex_unlock(&cache->lock);
}

static bool entry_read(const json_t *entry, uint64_t now_ms, struct keel_buffer *records)
{
	const char *bytes = json_string_value(entry);
	uint64_t expiry_ms;

	if (!bytes)
		return false;
	memcpy(&expiry_ms, bytes, sizeof(expiry_ms));
	if (now_ms >= expiry_ms)
		return false;
	return !keel_buffer_append(records, bytes + sizeof(expiry_ms), json_string_length(entry) - sizeof(expiry_ms));
}

bool dns_cache_find(struct dns_cache *cache, const char *key, uint64_t now_ms, struct keel_buffer *records)
{
	const json_t *entry;
	bool found;

	pthread_mutex_lock(&cache->lock);
	entry = json_object_get(cache->young, key);
	if (!entry)
		entry = json_object_get(cache->old, key);
	found = entry_read(entry, now_ms, records);
	pthread_mutex_unlock(&cache->lock);
	return found;
}
