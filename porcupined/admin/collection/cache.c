// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/collection/cache.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/queue.h>
#include <time.h>

#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/worker.h"

#define COLLECTIONS_MAX 128u
#define ROWS_MAX 200000u /* about 70 MiB */
#define WAIT_MS 10000    /* for a table in use, after which a request reads the headers itself */

struct entry {
	struct collection collection; /* first: the idle ones are freed by this address */
	struct store_id account;      /* these two do not change, so other threads may read them */
	char name[COLLECTION_NAME_MAX];
	LIST_ENTRY(entry) link;
};

static struct {
	pthread_mutex_t lock;
	pthread_cond_t returned;
	LIST_HEAD(, entry) in_use;
	struct collection *idle[COLLECTIONS_MAX]; /* the least recently used is first */
	size_t n, rows;
} cache = { .lock = PTHREAD_MUTEX_INITIALIZER, .returned = PTHREAD_COND_INITIALIZER };

static struct collection *idle_remove(size_t index)
{
	struct collection *collection = cache.idle[index];

	for (cache.n--; index < cache.n; index++)
		cache.idle[index] = cache.idle[index + 1];
	cache.rows -= collection->table.n;
	return collection;
}

static struct collection *idle_take(const struct store_account *account, const char *name)
{
	for (size_t i = cache.n; i-- > 0;)
		if (account_is_same(&cache.idle[i]->account, account) && !strcmp(cache.idle[i]->name, name))
			return idle_remove(i);
	return NULL;
}

static void collection_free(struct collection *collection)
{
	if (collection)
		collection_exit(collection);
	free(collection);
}

static bool collection_is_in_use(const struct store_account *account, const char *name)
{
	for (const struct entry *entry = LIST_FIRST(&cache.in_use); entry; entry = LIST_NEXT(entry, link))
		if (!memcmp(&entry->account, &account->id, sizeof(account->id)) && !strcmp(entry->name, name))
			return true;
	return false;
}

/* With the lock. Clients send several requests at once, and each would otherwise read all headers again. */
static void collection_await(const struct store_account *account, const char *name)
{
	struct timespec deadline;
	int ret = 0;

	if (!collection_is_in_use(account, name))
		return;
	deadline = keel_clock_deadline(CLOCK_MONOTONIC, WAIT_MS);
	keel_worker_wait_begin();
	while (!ret && collection_is_in_use(account, name))
		ret = pthread_cond_clockwait(&cache.returned, &cache.lock, CLOCK_MONOTONIC, &deadline);
	keel_worker_wait_end();
}

static struct entry *entry_new(struct mail *mail, const struct store_account *account, const char *name)
{
	struct entry *entry = malloc(sizeof(*entry));

	if (!entry)
		return NULL;
	collection_init(&entry->collection, mail, account, name);
	entry->account = account->id;
	memcpy(entry->name, entry->collection.name, sizeof(entry->name));
	return entry;
}

struct collection *collection_cache_get(struct mail *mail, const struct store_account *account, const char *name)
{
	struct collection *collection;
	struct entry *entry;

	pthread_mutex_lock(&cache.lock);
	collection_await(account, name);
	collection = idle_take(account, name);
	entry = collection ? KEEL_CONTAINER_OF(collection, struct entry, collection) : entry_new(mail, account, name);
	if (entry)
		LIST_INSERT_HEAD(&cache.in_use, entry, link);
	pthread_mutex_unlock(&cache.lock);
	if (!entry)
		return NULL;
	/* A node that joins a cluster gets another backend. */
	entry->collection.mail = mail;
	entry->collection.account = *account;
	return &entry->collection;
}

static void idle_add(struct collection *collection)
{
	collection_free(idle_take(&collection->account, collection->name));
	while (cache.n == COLLECTIONS_MAX || (cache.n && cache.rows + collection->table.n > ROWS_MAX))
		collection_free(idle_remove(0));
	cache.idle[cache.n++] = collection;
	cache.rows += collection->table.n;
}

void collection_cache_put(struct collection **collection)
{
	struct collection *taken = keel_take(*collection);

	if (!taken)
		return;
	taken->peeked = 0;
	pthread_mutex_lock(&cache.lock);
	LIST_REMOVE(KEEL_CONTAINER_OF(taken, struct entry, collection), link);
	/* Polls load no table, and must not displace one. */
	if (taken->table.n)
		idle_add(taken);
	else
		collection_free(taken);
	pthread_cond_broadcast(&cache.returned);
	pthread_mutex_unlock(&cache.lock);
}
