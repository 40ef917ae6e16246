// SPDX-License-Identifier: GPL-2.0-or-later
/* The active version of a store, which its file STORE records so that an earlier release refuses the store. */
#include "porcupined/mail/value/version.h"

#include "porcupined/store/state.h"
#include "tools/lib/keel/assert.h"

_Static_assert(CLUSTER_VERSION_LATEST == CLUSTER_VERSION_FINISH, "a further version needs a bit of its own in STORE");

unsigned store_version(const struct store *store)
{
	if (store->config.cluster_version)
		return atomic_load(store->config.cluster_version);
	return store->incompat & FEATURE_FINISHED ? CLUSTER_VERSION_FINISH : CLUSTER_VERSION_AUTOMATIC;
}

int store_version_finish(struct store *store)
{
	keel_assert(!store->config.cluster_version);
	return store_need(store, FEATURE_FINISHED);
}

int store_version_follow(struct store *store)
{
	return store_version(store) >= CLUSTER_VERSION_FINISH ? store_need(store, FEATURE_FINISHED) : 0;
}
