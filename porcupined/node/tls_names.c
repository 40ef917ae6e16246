// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/tls_names.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <strings.h>

struct entry {
	const char *name, *chain, *key;
	struct keel_key_pair pair; /* parsed at its first use: a site may have thousands */
};

struct table {
	json_t *names;         /* owns the texts */
	struct entry *entries; /* by name */
	size_t n;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct table active;

static int entry_compare(const void *a, const void *b)
{
	return strcasecmp(((const struct entry *)a)->name, ((const struct entry *)b)->name);
}

static int table_init(struct table *table, json_t *names)
{
	const char *name;
	json_t *value;

	*table = (struct table){ 0 };
	if (!json_object_size(names))
		return 0;
	table->entries = calloc(json_object_size(names), sizeof(*table->entries));
	if (!table->entries)
		return -ENOMEM;
	table->names = json_incref(names);
	json_object_foreach(names, name, value) {
		struct entry entry = { name };

		if (!json_unpack(value, "{s:s, s:s}", "chain", &entry.chain, "key", &entry.key))
			table->entries[table->n++] = entry;
	}
	qsort(table->entries, table->n, sizeof(*table->entries), entry_compare);
	return 0;
}

static void table_exit(struct table *table)
{
	for (size_t i = 0; i < table->n; i++)
		keel_key_pair_free(&table->entries[i].pair);
	free(table->entries);
	json_decref(table->names);
}

int tls_names_replace(json_t *names)
{
	struct table next, previous;
	const int ret = table_init(&next, names);

	if (ret)
		return ret;
	pthread_mutex_lock(&lock);
	previous = active;
	active = next;
	pthread_mutex_unlock(&lock);
	table_exit(&previous);
	return 0;
}

bool tls_names_find(const char *name, struct keel_key_pair *pair)
{
	struct entry *entry = NULL;

	pthread_mutex_lock(&lock);
	if (active.n)
		entry = bsearch(&(struct entry){ name }, active.entries, active.n, sizeof(*entry), entry_compare);
	if (entry && !entry->pair.key)
		keel_key_pair_parse(entry->chain, entry->key, &entry->pair);
	if (entry && entry->pair.key) {
		*pair = entry->pair;
		EVP_PKEY_up_ref(pair->key);
		X509_up_ref(pair->certificate);
		pair->chain = X509_chain_up_ref(pair->chain);
	}
	pthread_mutex_unlock(&lock);
	return pair->key != NULL;
}
