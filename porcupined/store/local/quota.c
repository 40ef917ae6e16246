// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/local/quota.h"

#include <string.h>

#define POSTMASTER_GRACE (4u << 20)
#define ENTRY_OCTETS 256u /* about what a message takes in log and index beside its text */

bool quota_full(struct store *store, const struct store_id *account, uint64_t quota, uint64_t size)
{
	struct store_usage usage;
	uint64_t arriving;

	if (!quota)
		return false;
	/* first: what the index takes in meanwhile counts twice rather than not at all */
	arriving = store_arriving(store, account);
	if (store_usage(store, account, &usage))
		return false;
	usage.octets += arriving;
	return usage.octets >= quota || size > quota - usage.octets;
}

bool quota_refuses(struct store *store, const struct store_account *account, uint64_t default_quota, uint64_t size)
{
	uint64_t quota = account->quota ? account->quota : default_quota;
	const bool postmaster = !strncmp(account->address, "postmaster@", strlen("postmaster@"));

	if (postmaster && quota && quota <= UINT64_MAX - POSTMASTER_GRACE)
		quota += POSTMASTER_GRACE;
	return quota_full(store, &account->id, quota, size);
}

bool quota_exceeded(struct store *store, const struct store_id *account, uint64_t quota, size_t n, uint64_t octets)
{
	struct store_usage usage;

	return quota_full(store, account, quota, octets) ||
	       (quota && !store_usage(store, account, &usage) && usage.messages + n > quota / ENTRY_OCTETS);
}
