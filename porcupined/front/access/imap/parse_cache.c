// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Each shard appends records to a ring, overwriting the oldest, and finds them through a set-associative index. The
 * records and the index entries of consecutive messages are adjacent, so a pass over a mailbox reads memory in order.
 */
#include "porcupined/front/access/imap/parse_cache.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "tools/lib/keel/cleanup.h"

#define SHARDS 16
#define WAYS 8
#define GROUP 64      /* consecutive UIDs that use consecutive sets */
#define INDEX_SHARE 8 /* the index takes one eighth of the memory */
#define TAG_BITS 12
#define TAG_MASK ((1u << TAG_BITS) - 1)

/* An entry is a record's position, above TAG_BITS of its hash. */
struct cache_set {
	uint64_t entries[WAYS];
};

struct cache_record {
	struct store_id mailbox;
	uint64_t lsn;
	uint32_t uid;
	uint16_t item, len; /* the value follows */
};

struct cache_shard {
	pthread_mutex_t lock;
	struct cache_set *sets;
	uint8_t *ring;
	uint64_t head; /* position of the next record; positions never wrap */
};

struct parse_cache {
	void *memory; /* NULL: too small to hold anything */
	size_t size;
	size_t sets, ring; /* of each shard: number, bytes */
	struct cache_shard shards[SHARDS];
};

struct cache_place {
	struct cache_shard *shard;
	struct cache_set *set;
	unsigned tag;
};

int parse_cache_new(uint64_t size, struct parse_cache **out)
{
	struct parse_cache *cache = calloc(1, sizeof(*cache));
	const size_t share = size / SHARDS / sizeof(struct cache_set) * sizeof(struct cache_set);

	if (!cache)
		return -ENOMEM;
	cache->size = share * SHARDS;
	cache->sets = share / INDEX_SHARE / sizeof(struct cache_set);
	cache->ring = share - cache->sets * sizeof(struct cache_set);
	if (cache->sets > GROUP) {
		cache->memory = mmap(NULL, cache->size, PROT_READ | PROT_WRITE,
				     MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
		if (cache->memory == MAP_FAILED) {
			free(cache);
			return -ENOMEM;
		}
		/* Huge pages would make most of it resident after a few messages. */
		madvise(cache->memory, cache->size, MADV_NOHUGEPAGE);
	}
	for (size_t i = 0; cache->memory && i < SHARDS; i++) {
		struct cache_shard *shard = &cache->shards[i];

		pthread_mutex_init(&shard->lock, NULL);
		shard->sets = (struct cache_set *)(void *)((uint8_t *)cache->memory + i * share);
		shard->ring = (uint8_t *)(shard->sets + cache->sets);
		shard->head = 2 * cache->ring; /* so that an entry of 0 counts as overwritten */
	}
	*out = cache;
	return 0;
}

void parse_cache_free(struct parse_cache **cache)
{
	struct parse_cache *c = keel_take(*cache);

	if (c && c->memory) {
		for (size_t i = 0; i < SHARDS; i++)
			pthread_mutex_destroy(&c->shards[i].lock);
		munmap(c->memory, c->size);
	}
	free(c);
}

static uint64_t hash_mix(uint64_t value)
{
	value = (value ^ value >> 32) * UINT64_C(0xd6e8feb86659fd93);
	return value ^ value >> 32;
}

static struct cache_place place_of(struct parse_cache *cache, const struct parse_cache_key *key)
{
	struct cache_shard *shard;
	uint64_t id[2], hash;

	memcpy(id, key->mailbox.octet, sizeof(id));
	hash = hash_mix(hash_mix(hash_mix(id[0]) ^ id[1]) + ((uint64_t)key->item << 32 | key->uid / GROUP));
	hash = hash_mix(hash);
	shard = &cache->shards[(hash >> TAG_BITS) % SHARDS];
	return (struct cache_place){ shard,
				     shard->sets + ((hash >> 32) * (cache->sets - GROUP) >> 32) + key->uid % GROUP,
				     hash & TAG_MASK };
}

static struct cache_record *record_at(const struct parse_cache *cache, const struct cache_shard *shard,
				      uint64_t position)
{
	return (struct cache_record *)(void *)(shard->ring + position % cache->ring);
}

/* Returns the key's record and sets *entry, or returns NULL. */
static const struct cache_record *record_find(const struct parse_cache *cache, const struct cache_place *place,
					      const struct parse_cache_key *key, uint64_t **entry)
{
	for (uint64_t *e = place->set->entries; e < place->set->entries + WAYS; e++) {
		const struct cache_record *record;

		if ((*e & TAG_MASK) != place->tag || place->shard->head - (*e >> TAG_BITS) > cache->ring)
			continue;
		record = record_at(cache, place->shard, *e >> TAG_BITS);
		if (record->lsn == key->lsn && record->uid == key->uid && record->item == key->item &&
		    !memcmp(&record->mailbox, &key->mailbox, sizeof(key->mailbox))) {
			*entry = e;
			return record;
		}
	}
	return NULL;
}

/* Returns the index entry of the new record. */
static uint64_t record_append(const struct parse_cache *cache, const struct cache_place *place,
			      const struct parse_cache_key *key, const void *value, size_t len)
{
	const size_t size = sizeof(struct cache_record) + (len + 7) / 8 * 8;
	const size_t left = cache->ring - place->shard->head % cache->ring;
	const uint64_t position = place->shard->head + (size > left ? left : 0);
	struct cache_record *record = record_at(cache, place->shard, position);

	*record = (struct cache_record){ key->mailbox, key->lsn, key->uid, key->item, (uint16_t)len };
	if (len)
		memcpy(record + 1, value, len);
	place->shard->head = position + size;
	return position << TAG_BITS | place->tag;
}

bool parse_cache_get(struct parse_cache *cache, const struct parse_cache_key *key, struct keel_buffer *out)
{
	const struct cache_record *record;
	struct cache_place place;
	uint64_t *entry;

	if (!cache->memory)
		return false;
	place = place_of(cache, key);
	pthread_mutex_lock(&place.shard->lock);
	record = record_find(cache, &place, key, &entry);
	/* A record that is used in the last quarter of its life is renewed. */
	if (record && !keel_buffer_append(out, record + 1, record->len) &&
	    place.shard->head - (*entry >> TAG_BITS) > cache->ring / 4 * 3)
		*entry = record_append(cache, &place, key, record->len ? out->data + out->len - record->len : NULL,
				       record->len);
	pthread_mutex_unlock(&place.shard->lock);
	return record;
}

void parse_cache_put(struct parse_cache *cache, const struct parse_cache_key *key, const void *value, size_t len)
{
	struct cache_place place;
	uint64_t *entry;

	if (!cache->memory || len > PARSE_CACHE_VALUE_MAX || len > cache->ring / 4)
		return;
	place = place_of(cache, key);
	pthread_mutex_lock(&place.shard->lock);
	if (!record_find(cache, &place, key, &entry)) {
		entry = place.set->entries;
		for (size_t i = 1; i < WAYS; i++)
			if (place.set->entries[i] < *entry)
				entry = &place.set->entries[i];
		*entry = record_append(cache, &place, key, value, len);
	}
	pthread_mutex_unlock(&place.shard->lock);
}
