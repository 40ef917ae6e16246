// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/backup/margin.h"

#include "porcupined/admin/transfer/backup.h"

/* A larger part of all mail in one day is a migration that has lost its dates. */
#define DAY_SHARE_MAX 4

struct sum {
	uint64_t (*measure)(struct store *store);
	uint64_t bytes;
};

static int sum_add(struct store *store, void *arg)
{
	struct sum *sum = arg;

	sum->bytes += sum->measure(store);
	return 0;
}

/* The stores of a removed node get no new mail, and do not count. */
static uint64_t stores_sum(const struct admin *admin, uint64_t (*measure)(struct store *store))
{
	struct sum sum = { .measure = measure };

	if (!admin->shards)
		return admin->store ? measure(admin->store) : 0;
	if (admin->shards->each_local)
		admin->shards->each_local(admin->shards, sum_add, &sum);
	return sum.bytes;
}

static uint64_t day_measure(void *admin)
{
	return stores_sum(admin, store_day_bytes);
}

struct store_margin margin_get(const struct admin *admin)
{
	return (struct store_margin){ .path = admin->store_path,
				      .reserve = admin->backup_reserve,
				      .day_max = stores_sum(admin, store_bytes) / DAY_SHARE_MAX,
				      .day_measure = day_measure,
				      .arg = (void *)admin };
}
