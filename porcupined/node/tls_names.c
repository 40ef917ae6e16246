// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/tls_names.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <strings.h>

struct identity {
	const char *chain, *key;   /* NULL if there is none */
	struct keel_key_pair pair; /* parsed at its first use: a site may have thousands */
};

struct entry {
	const char *name;
	struct identity first, rsa;
};

struct table {
	json_t *names;         /* owns the texts */
	struct entry *entries; /* by name */
	size_t n;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct table active;
static _Atomic uint64_t serial;

static int entry_compare(const void *a, const void *b)
{
	return strcasecmp(((const struct entry *)a)->name, ((const struct entry *)b)->name);
}

static struct identity identity_read(const json_t *value)
{
	return (struct identity){ json_string_value(json_object_get(value, "chain")),
				  json_string_value(json_object_get(value, "key")) };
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
	json_object_foreach(names, name, value)
		table->entries[table->n++] =
			(struct entry){ name, identity_read(value), identity_read(json_object_get(value, "rsa")) };
	qsort(table->entries, table->n, sizeof(*table->entries), entry_compare);
	return 0;
}

static void table_exit(struct table *table)
{
	for (size_t i = 0; i < table->n; i++) {
		keel_key_pair_free(&table->entries[i].first.pair);
		keel_key_pair_free(&table->entries[i].rsa.pair);
	}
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
	serial++;
	pthread_mutex_unlock(&lock);
	table_exit(&previous);
	return 0;
}

uint64_t tls_names_serial(void)
{
	return serial;
}

static void identity_get(struct identity *identity, struct keel_key_pair *pair)
{
	if (!identity->pair.key && identity->chain && identity->key)
		keel_key_pair_parse(identity->chain, identity->key, &identity->pair);
	if (!identity->pair.key)
		return;
	*pair = identity->pair;
	EVP_PKEY_up_ref(pair->key);
	X509_up_ref(pair->certificate);
	pair->chain = X509_chain_up_ref(pair->chain);
}

bool tls_names_find(const char *name, bool rsa, struct keel_key_pair *pair)
{
	struct entry *entry = NULL;

	pthread_mutex_lock(&lock);
	if (active.n)
		entry = bsearch(&(struct entry){ name }, active.entries, active.n, sizeof(*entry), entry_compare);
	if (entry)
		identity_get(rsa ? &entry->rsa : &entry->first, pair);
	pthread_mutex_unlock(&lock);
	return pair->key != NULL;
}
