// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/delivery/script_cache.h"

#include <errno.h>
#include <pthread.h>
#include <search.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"

#define MARKS (1u << 18)

struct script_cache {
	pthread_mutex_t lock;
	void *tree;                         /* tsearch(3), by account */
	TAILQ_HEAD(, cached_script) by_use; /* least recent first */
	size_t memory, limit;
	_Atomic uint64_t marks[MARKS];
};

/* An entry begins with its account, so that a bare id serves as a key. */
static int account_compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct store_id));
}

int script_cache_new(size_t bytes, struct script_cache **out)
{
	struct script_cache *cache = calloc(1, sizeof(*cache));

	if (!cache)
		return -ENOMEM;
	pthread_mutex_init(&cache->lock, NULL);
	TAILQ_INIT(&cache->by_use);
	cache->limit = bytes;
	*out = cache;
	return 0;
}

void cached_script_put(struct cached_script **script)
{
	struct cached_script *taken = keel_take(*script);

	if (!taken || --taken->references)
		return;
	sieve_script_free(&taken->script);
	for (size_t i = 0; i < PRESET_KINDS; i++)
		keel_buffer_free(&taken->presets[i]);
	keel_buffer_free(&taken->senders);
	free(taken);
}

static void cache_remove(struct script_cache *cache, struct cached_script *script)
{
	tdelete(script, &cache->tree, account_compare);
	TAILQ_REMOVE(&cache->by_use, script, link);
	cache->memory -= script->memory;
	cached_script_put(&script);
}

static void cache_shrink(struct script_cache *cache, size_t bytes)
{
	for (struct cached_script *script = TAILQ_FIRST(&cache->by_use), *next; script && cache->memory > bytes;
	     script = next) {
		next = TAILQ_NEXT(script, link);
		cache_remove(cache, script);
	}
}

void script_cache_free(struct script_cache **cache)
{
	struct script_cache *taken = keel_take(*cache);

	if (!taken)
		return;
	cache_shrink(taken, 0);
	pthread_mutex_destroy(&taken->lock);
	free(taken);
}

struct cached_script *script_cache_get(struct script_cache *cache, const struct store_id *account, uint64_t revision)
{
	struct cached_script **found, *script = NULL;

	pthread_mutex_lock(&cache->lock);
	found = tfind(account, &cache->tree, account_compare);
	if (found && (*found)->revision == revision) {
		script = *found;
		script->references++;
		TAILQ_REMOVE(&cache->by_use, script, link);
		TAILQ_INSERT_TAIL(&cache->by_use, script, link);
	}
	pthread_mutex_unlock(&cache->lock);
	return script;
}

struct cached_script *script_cache_renew(struct script_cache *cache, const struct store_id *account, uint64_t revision)
{
	struct cached_script **found, *script = NULL;

	pthread_mutex_lock(&cache->lock);
	found = tfind(account, &cache->tree, account_compare);
	if (found) {
		script = *found;
		script->references++;
		script->revision = revision;
	}
	pthread_mutex_unlock(&cache->lock);
	return script;
}

void script_cache_mark(struct script_cache *cache, uint64_t mark)
{
	atomic_store_explicit(&cache->marks[mark % MARKS], mark, memory_order_relaxed);
}

bool script_cache_is_marked(struct script_cache *cache, uint64_t mark)
{
	return atomic_load_explicit(&cache->marks[mark % MARKS], memory_order_relaxed) == mark;
}

/* Without memory for the tree, the script is merely not kept. */
static void cache_insert(struct script_cache *cache, struct cached_script *script)
{
	struct cached_script **found;

	pthread_mutex_lock(&cache->lock);
	found = tfind(script, &cache->tree, account_compare);
	if (found)
		cache_remove(cache, *found);
	if (tsearch(script, &cache->tree, account_compare)) {
		script->references++;
		TAILQ_INSERT_TAIL(&cache->by_use, script, link);
		cache->memory += script->memory;
	}
	cache_shrink(cache, cache->limit);
	pthread_mutex_unlock(&cache->lock);
}

struct cached_script *script_cache_add(struct script_cache *cache, const struct store_id *account, uint64_t revision,
				       const char *value, size_t len, struct keel_buffer *presets)
{
	const size_t name = strnlen(value, len), source = name < len ? name + 1 : len;
	struct cached_script *script = calloc(1, sizeof(*script) + name + 1);

	if (!script)
		return NULL;
	if (sieve_compile(value + source, len - source, &script->error, &script->script) == -ENOMEM) {
		free(script);
		return NULL;
	}
	script->account = *account;
	script->revision = revision;
	script->references = 1;
	script->memory = sizeof(*script) + name + (script->script ? sieve_script_memory(script->script) : 0);
	memcpy(script->name, value, name);
	for (size_t i = 0; presets && i < PRESET_KINDS; i++) {
		script->presets[i] = presets[i];
		script->memory += presets[i].cap;
		presets[i] = (struct keel_buffer){ 0 };
	}
	cache_insert(cache, script);
	return script;
}

/* Account IDs are random, so the complement of one names no other account. */
static struct store_id senders_key(const struct store_id *account)
{
	struct store_id key = *account;

	for (size_t i = 0; i < sizeof(key); i++)
		((uint8_t *)&key)[i] ^= 0xff;
	return key;
}

struct cached_script *script_cache_get_senders(struct script_cache *cache, const struct store_id *account,
					       uint64_t revision)
{
	const struct store_id key = senders_key(account);

	return script_cache_get(cache, &key, revision);
}

struct cached_script *script_cache_add_senders(struct script_cache *cache, const struct store_id *account,
					       uint64_t revision, struct keel_buffer *index)
{
	struct cached_script *entry = calloc(1, sizeof(*entry) + 1);

	if (!entry)
		return NULL;
	entry->account = senders_key(account);
	entry->revision = revision;
	entry->references = 1;
	entry->memory = sizeof(*entry) + index->cap;
	entry->senders = *index;
	*index = (struct keel_buffer){ 0 };
	cache_insert(cache, entry);
	return entry;
}
