// SPDX-License-Identifier: GPL-2.0-or-later
/* property-put STORE [ADDRESS KEY VALUE]...: writes properties into the store of a lone node that is stopped. */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "porcupined/store/store.h"
#include "tools/lib/keel/cleanup.h"

static int property_put(struct store *store, const char *address, const char *key, const char *value)
{
	const struct store_property_edit edit = { .property = { .key = key, .value = value, .len = strlen(value) } };
	KEEL_CLEANUP(store_txn_free) struct store_txn *txn = NULL;
	struct store_account account;
	int ret = store_account_find(store, address, &account);

	if (!ret)
		ret = store_txn_new(store, &txn);
	if (!ret)
		ret = store_txn_property(txn, &account, &edit, (uint64_t)time(NULL));
	return ret ? ret : store_commit_wait(store, &txn);
}

int main(int argc, char **argv)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	KEEL_CLEANUP(store_close) struct store *store = NULL;
	struct store_config config;
	int ret;

	if (argc % 3 != 2) {
		fputs("usage: property-put STORE [ADDRESS KEY VALUE]...\n", stderr);
		return 2;
	}
	store_config_defaults(&config);
	config.create = false;
	config.reserve = 0;
	config.segment_size = 1u << 20;
	ret = store_open(argv[1], &config, &error, &store);
	for (int i = 2; !ret && i < argc; i += 3)
		ret = property_put(store, argv[i], argv[i + 1], argv[i + 2]);
	if (ret)
		fprintf(stderr, "property-put: %s %s\n", strerror(-ret), keel_buffer_text(&error) ?: "");
	return ret != 0;
}
