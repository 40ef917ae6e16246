// SPDX-License-Identifier: GPL-2.0-or-later
/* The active version of a store, which its file STORE records so that an earlier release refuses the store. */
#include "porcupined/mail/value/version.h"

#include "porcupined/store/state.h"
#include "tools/lib/keel/assert.h"

unsigned store_version(const struct store *store)
{
	unsigned version = CLUSTER_VERSION_LATEST;

	if (store->config.cluster_version)
		return atomic_load(store->config.cluster_version);
	while (version > CLUSTER_VERSION_OLDEST && FEATURES_FINISHED(version) & ~store->incompat)
		version--;
	return version;
}

int store_version_finish(struct store *store)
{
	keel_assert(!store->config.cluster_version);
	return store_need(store, FEATURES_FINISHED(CLUSTER_VERSION_LATEST));
}

int store_version_follow(struct store *store)
{
	return store_need(store, FEATURES_FINISHED(store_version(store)));
}
