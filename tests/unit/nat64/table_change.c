// SPDX-License-Identifier: GPL-2.0-or-later
/* A pool or a whole table is replaced while packets arrive. */
#include <check.h>
#include <semaphore.h>
#include <stdlib.h>

#include "kmod/nat64/state.h"
#include "tests/unit/nat64/world.h"

static const struct nat64_pool_line first_line = { POOL, 1, 1024, 65535, 0 };
static const struct ends ends = { 1, 1, 0x08080808, 5000, 53 };
static struct world world;

/* The packet's CPU stops between the removal of a BIB entry and the release of its port. */
static struct {
	pthread_t thread;
	sem_t start, stopped, resume;
	struct nat64_session *session;
	const spinlock_t *binding_lock, *subscriber_lock;
	bool started, resumed;
	unsigned int blocks_gone; /* when it resumed */
} packet;

static void *packet_end_session(void *unused)
{
	twin_cpu = 1;
	sem_wait(&packet.start);
	rcu_read_lock();
	if (nat64_session_claim(packet.session))
		nat64_session_end(world.table, packet.session, &world.policy, world.now);
	rcu_read_unlock();
	return NULL;
}

static void packet_schedule(const spinlock_t *lock)
{
	if (twin_cpu == 1) {
		if (lock != packet.subscriber_lock)
			return;
		sem_post(&packet.stopped);
		sem_wait(&packet.resume);
	} else if (!packet.started) {
		/* The pool change has passed every other binding lock once. */
		if (lock != nat64_binding_lock(world.table, NAT64_BINDING_LOCKS - 1))
			return;
		packet.started = true;
		sem_post(&packet.start);
		sem_wait(&packet.stopped);
	} else if (!packet.resumed && (lock == packet.binding_lock || lock == &world.table->pool_lock)) {
		packet.resumed = true;
		packet.blocks_gone = world.blocks_gone;
		sem_post(&packet.resume);
		pthread_join(packet.thread, NULL);
	}
}

static struct nat64_session *session_open(struct world *in)
{
	const struct nat64_key6 key = { .host = world_host(ends.subscriber, ends.host),
					.remote = cpu_to_be32(ends.remote),
					.port = cpu_to_be16(ends.port),
					.remote_port = cpu_to_be16(ends.remote_port) };
	struct mapped mapped;

	ck_assert_int_eq(world_6(in, &ends, UDP, 0, &mapped), NAT64_OK);
	return nat64_find6(in->table, UDP, &key);
}

static void setup(void)
{
	ck_assert_int_eq(nat64_table_module_init(), 0);
	world_defaults(&world);
	ck_assert_int_eq(world_create(&world, &first_line, 1), 0);
}

static void teardown(void)
{
	world_destroy(&world);
	nat64_table_module_exit();
	ck_assert_uint_eq(twin_memory(), 0);
}

START_TEST(a_block_outlives_its_last_bib_entry)
{
	const struct nat64_pool_line second_line = { POOL + 1, 1, 1024, 65535, 0 };
	struct nat64_pool *pool = world_pool(&world, &second_line, 1);
	const struct nat64_bib *bib;

	packet.session = session_open(&world);
	bib = packet.session->bib;
	packet.binding_lock = nat64_binding_lock(world.table, nat64_bib_hash6(world.table, UDP, &bib->host, bib->port));
	packet.subscriber_lock =
		nat64_subscriber_lock(world.table, nat64_subscriber_bucket(world.table, bib->subscriber));
	ck_assert_ptr_ne(packet.binding_lock, nat64_binding_lock(world.table, NAT64_BINDING_LOCKS - 1));
	sem_init(&packet.start, 0, 0);
	sem_init(&packet.stopped, 0, 0);
	sem_init(&packet.resume, 0, 0);
	twin_lock_observer = packet_schedule;
	ck_assert_int_eq(pthread_create(&packet.thread, NULL, packet_end_session, NULL), 0);
	ck_assert_int_eq(nat64_table_set_pool(world.table, &world.policy, pool, world.now), 0);
	twin_lock_observer = NULL;
	ck_assert(packet.resumed);
	ck_assert_uint_eq(packet.blocks_gone, 0);
	ck_assert_uint_eq(world.blocks_gone, 1);
}
END_TEST

START_TEST(a_new_table_repeats_no_id)
{
	const struct nat64_session *old, *young;
	struct world successor;

	world_defaults(&successor);
	ck_assert_int_eq(world_create(&successor, &first_line, 1), 0);
	nat64_table_continue_ids(successor.table, world.table);
	old = session_open(&world);
	young = session_open(&successor);
	ck_assert_uint_gt(young->bib->id, old->id);
	ck_assert_uint_gt(young->bib->block->id, old->bib->block->id);
	world_destroy(&successor);
}
END_TEST

static void blocks_expire(void)
{
	nat64_table_flush(world.table, &world.policy, world.now);
	for (int pass = 0; pass < 3; pass++)
		world_pass(&world, 3600);
}

static void block_replace(void)
{
	twin_lock_observer = NULL;
	blocks_expire();
	ck_assert_uint_eq(world.blocks_gone, 1);
	session_open(&world);
}

/* Another CPU can replace the block as soon as its subscriber is unlocked. */
static void block_replace_before_withdrawal(const spinlock_t *lock)
{
	if (lock == &world.table->pool_lock && world.table->reserved && !packet.subscriber_lock->held)
		block_replace();
}

START_TEST(a_refused_static_port_leaves_no_reservation)
{
	const struct nat64_pool_line one_block = { POOL, 1, 1024, 1024 + 63, 0 };
	struct nat64_fixed fixed = { .l4 = UDP, .host = world_host(9, 9), .host_port = cpu_to_be16(1) };
	const struct nat64_session *session;

	world_destroy(&world);
	world_defaults(&world);
	ck_assert_int_eq(world_create(&world, &one_block, 1), 0);
	session = session_open(&world);
	fixed.pool = session->bib->pool;
	fixed.pool_port = session->pool_port;
	packet.subscriber_lock =
		nat64_subscriber_lock(world.table, nat64_subscriber_bucket(world.table, session->bib->subscriber));
	twin_lock_observer = block_replace_before_withdrawal;
	ck_assert_int_eq(nat64_table_fix(world.table, &world.policy, &fixed, world.now), -EEXIST);
	if (twin_lock_observer)
		block_replace();
	blocks_expire();
	ck_assert_uint_eq(world.blocks_gone, 2);
}
END_TEST

int main(void)
{
	Suite *suite = suite_create("nat64_table_change");
	TCase *tests = tcase_create("change");
	SRunner *runner = srunner_create(suite);
	int failed;

	twin_seed(20261227);
	tcase_set_timeout(tests, 60);
	tcase_add_checked_fixture(tests, setup, teardown);
	tcase_add_test(tests, a_block_outlives_its_last_bib_entry);
	tcase_add_test(tests, a_new_table_repeats_no_id);
	tcase_add_test(tests, a_refused_static_port_leaves_no_reservation);
	suite_add_tcase(suite, tests);
	srunner_run_all(runner, CK_NORMAL);
	failed = srunner_ntests_failed(runner);
	srunner_free(runner);
	return failed != 0;
}
