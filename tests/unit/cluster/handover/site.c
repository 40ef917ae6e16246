// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/cluster/handover/site.h"

#include <check.h>
#include <errno.h>
#include <event2/event.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/node/metrics.h"
#include "porcupined/store/replica/command.h"
#include "porcupined/store/replica/split.h"
#include "tests/unit/store/fixture.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

#define LATE_MAX 8

struct shard {
	struct mail_replica replica;
	struct store_proposer proposer;
	struct mail_cluster cluster;
	struct keel_buffer late[LATE_MAX];
	size_t n_late;
};

struct host {
	struct mail_host host;
	struct mail *router;
	pthread_t thread;
	struct keel_post halt;
	bool halted;
};

struct site site;
struct node_metrics node_metric;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* for all of the following, and site.shards */
static struct fixture directory;
static struct keel_worker_pool *workers;
static struct shard shards[SITE_SHARDS_MAX];
static struct host hosts[SITE_NODES];
static struct store_range published[SITE_SHARDS_MAX];
static size_t n_published;
static uint64_t last_index;
static unsigned dice;
static atomic_int references;

/* ---- commands ---- */

static void result_drop(void *arg, int error)
{
}

static void command_apply(struct shard *shard, struct keel_buffer *command, const struct store_command_call *call)
{
	struct store_command_call numbered = call ? *call : (struct store_command_call){ .done = result_drop };

	numbered.index = ++last_index;
	ck_assert_int_eq(store_command_apply(shard->replica.store, &numbered, command->data, command->len), 0);
	keel_buffer_free(command);
}

/* Returns the error of a command that does not get its true result. */
static int command_disturb(struct shard *shard, struct keel_buffer *command)
{
	if (site.down >> (shard - shards) & 1)
		return -EAGAIN;
	if (site.refusal && shard != shards && memmem(command->data, command->len, "message 0\r\n", 11))
		return site.refusal;
	if (shard->n_late && rand_r(&dice) % 4 == 0)
		command_apply(shard, &shard->late[--shard->n_late], NULL);
	if ((unsigned)rand_r(&dice) % 100 >= site.faults)
		return 0;
	switch (rand_r(&dice) % 4) {
	case 0:
		return -EAGAIN;
	case 1:
		command_apply(shard, command, NULL);
		return -ETIMEDOUT;
	default:
		if (shard->n_late < LATE_MAX) {
			shard->late[shard->n_late++] = *command;
			*command = (struct keel_buffer){ 0 };
		}
		return -ETIMEDOUT;
	}
}

static void shard_propose(struct store_proposer *proposer, struct keel_buffer *command, unsigned flags,
			  const struct store_command_call *call)
{
	struct shard *shard = KEEL_CONTAINER_OF(proposer, struct shard, proposer);
	const unsigned version = store_command_version(command->data, command->len);
	int error;

	pthread_mutex_lock(&lock);
	if (version > site.version)
		site.version = version;
	error = version < 3 ? 0 : command_disturb(shard, command);
	if (!error)
		command_apply(shard, command, call);
	pthread_mutex_unlock(&lock);
	keel_buffer_free(command);
	if (error)
		call->done(call->arg, error);
}

static void shard_barrier(struct mail_cluster *cluster, mail_cluster_done_fn done, void *arg)
{
	done(arg, 0);
}

static uint64_t shard_directory_version(struct mail_cluster *cluster)
{
	return 0;
}

static int shard_writable(struct mail_cluster *cluster)
{
	return 0;
}

static void shard_open(const char *path)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct shard *shard = &shards[site.shards];
	struct store_config config = directory.config;

	*shard = (struct shard){ .replica.group = 2 + site.shards,
				 .proposer.propose = shard_propose,
				 .cluster = { .barrier = shard_barrier,
					      .directory_version = shard_directory_version,
					      .writable = shard_writable } };
	config.proposer = &shard->proposer;
	config.origin = 1 + site.shards;
	config.split_path = directory.path;
	config.segment_size = 256u << 10;
	ck_assert_msg(!store_open(path, &config, &error, &shard->replica.store), "%s", keel_buffer_text(&error));
	ck_assert_int_eq(mail_replicated_new(shard->replica.store, workers, &shard->cluster, &shard->replica.mail), 0);
	pthread_mutex_lock(&lock);
	site.stores[site.shards++] = shard->replica.store;
	pthread_mutex_unlock(&lock);
}

/* ---- the host ---- */

size_t site_shard(uint16_t bucket)
{
	size_t found = SITE_SHARDS_MAX;

	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < site.shards; i++)
		if (store_range_has(store_range(site.stores[i]), bucket))
			found = i;
	pthread_mutex_unlock(&lock);
	return found;
}

static bool host_post(struct mail_host *host, struct keel_post *post)
{
	bool halted;

	pthread_mutex_lock(&lock);
	halted = KEEL_CONTAINER_OF(host, struct host, host)->halted;
	if (!halted)
		keel_post_send(host->box, post);
	pthread_mutex_unlock(&lock);
	return !halted;
}

static struct mail_replica *host_replica_get(struct mail_host *host, uint16_t bucket)
{
	const size_t i = site_shard(bucket);

	references += i < SITE_SHARDS_MAX;
	return i < SITE_SHARDS_MAX ? &shards[i].replica : NULL;
}

static void host_replica_put(struct mail_host *host, struct mail_replica *replica)
{
	references--;
}

static void host_route(struct mail_host *host, uint16_t bucket, struct mail_route *route)
{
	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < n_published; i++)
		if (store_range_has(published[i], bucket))
			*route = (struct mail_route){ 2 + i, published[i].first, published[i].last };
	pthread_mutex_unlock(&lock);
}

static size_t host_led(struct mail_host *host, uint16_t *firsts, size_t max)
{
	const unsigned leads = site.leads[KEEL_CONTAINER_OF(host, struct host, host) - hosts];
	size_t n = 0;

	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < site.shards; i++)
		if (leads >> i & 1)
			firsts[n++] = store_range(site.stores[i]).first;
	pthread_mutex_unlock(&lock);
	return n;
}

static bool host_has_room(struct mail_host *host, uint16_t bucket, uint64_t size)
{
	return !(site.full >> site_shard(bucket) & 1);
}

static int host_holder(struct mail_host *host, uint16_t home, uint64_t size)
{
	for (unsigned i = 0; i < 4; i++) {
		const uint16_t bucket = (uint16_t)((home + i * STORE_BUCKETS / 4) % STORE_BUCKETS);

		if (!((site.full | site.busy) >> site_shard(bucket) & 1))
			return bucket;
	}
	return host_has_room(host, home, size) ? home : -ENOSPC;
}

static int host_writable(struct mail_host *host)
{
	return 0;
}

static void host_halt(struct keel_post *post)
{
	event_base_loopbreak(KEEL_CONTAINER_OF(post, struct host, halt)->host.base);
}

static void *host_main(void *arg)
{
	struct host *host = arg;

	keel_owner_claim(&host->host.owner);
	event_base_dispatch(host->host.base);
	mail_router_halt(host->router);
	pthread_mutex_lock(&lock);
	host->halted = true;
	pthread_mutex_unlock(&lock);
	keel_post_box_run(host->host.box);
	keel_owner_release(&host->host.owner);
	return NULL;
}

static void node_start(size_t node)
{
	const struct mail_router_options options = { workers, directory.path, 1u << 20, 64u << 10, 16u << 20 };
	struct host *host = &hosts[node];

	*host = (struct host){ .host = { .base = event_base_new(),
					 .timeout_ms = 60000,
					 .post = host_post,
					 .replica_get = host_replica_get,
					 .replica_put = host_replica_put,
					 .route = host_route,
					 .led = host_led,
					 .holder = host_holder,
					 .has_room = host_has_room,
					 .writable = host_writable },
			       .halt.run = host_halt };
	ck_assert(!keel_post_box_new(host->host.base, &host->host.box));
	ck_assert(!mail_router_new(&host->host, &options, &host->router));
	ck_assert(!pthread_create(&host->thread, NULL, host_main, host));
	ck_assert(!handover_new(&host->host, host->router, options.message_size, &site.mail[node]));
}

static void node_halt(size_t node)
{
	keel_post_send(hosts[node].host.box, &hosts[node].halt);
	pthread_join(hosts[node].thread, NULL);
	mail_stop(site.mail[node]);
}

static void node_free(size_t node)
{
	mail_free(&site.mail[node]);
	mail_free(&hosts[node].router);
	keel_post_box_free(&hosts[node].host.box);
	event_base_free(hosts[node].host.base);
}

/* ---- the test's side ---- */

void site_restart(size_t node, void (*run)(size_t node))
{
	node_halt(node);
	run(node);
	node_free(node);
	node_start(node);
}

void site_publish(void)
{
	pthread_mutex_lock(&lock);
	for (n_published = 0; n_published < site.shards; n_published++)
		published[n_published] = store_range(site.stores[n_published]);
	pthread_mutex_unlock(&lock);
}

static void command_ended(void *ended, int error)
{
	ck_assert_int_eq(error, 0);
	sem_post(ended);
}

static void command_await(struct shard *shard, struct keel_buffer *command)
{
	sem_t ended;

	sem_init(&ended, 0, 0);
	pthread_mutex_lock(&lock);
	command_apply(shard, command, &(struct store_command_call){ .done = command_ended, .arg = &ended });
	pthread_mutex_unlock(&lock);
	sem_wait(&ended);
	sem_destroy(&ended);
}

void site_split(uint16_t at)
{
	struct shard *parent = &shards[site_shard(at)];
	struct keel_buffer command = { 0 };
	char path[128];

	ck_assert(!store_command_encode_split(parent->replica.store, at, 2 + site.shards, "", 0, &command));
	command_await(parent, &command);
	snprintf(path, sizeof(path), "%s/%016zx.new", directory.path, 2 + site.shards);
	shard_open(path);
}

void site_flush(void)
{
	for (struct shard *shard = shards; shard < shards + site.shards; shard++) {
		struct keel_buffer empty = { 0 };
		struct store_txn *txn;

		pthread_mutex_lock(&lock);
		while (shard->n_late)
			command_apply(shard, &shard->late[--shard->n_late], NULL);
		pthread_mutex_unlock(&lock);
		ck_assert(!store_txn_new(shard->replica.store, &txn) && !store_command_encode_txn(txn, &empty));
		store_txn_free(&txn);
		command_await(shard, &empty);
		ck_assert_int_eq(store_barrier(shard->replica.store), 0);
	}
}

void site_start(unsigned seed)
{
	site = (struct site){ .leads = { UINT32_MAX } };
	dice = seed;
	fixture_make(&directory);
	ck_assert_int_eq(keel_worker_pool_new(4, &workers), 0);
	shard_open(directory.path);
	site_publish();
	for (size_t node = 0; node < SITE_NODES; node++)
		node_start(node);
}

void site_stop(void)
{
	for (size_t node = 0; node < SITE_NODES; node++)
		node_halt(node);
	site_flush();
	for (size_t i = 0; i < site.shards; i++)
		mail_stop(shards[i].replica.mail);
	keel_worker_pool_free(&workers);
	for (size_t node = 0; node < SITE_NODES; node++)
		node_free(node);
	ck_assert_int_eq(references, 0);
	for (size_t i = 0; i < site.shards; i++) {
		store_close(&shards[i].replica.store);
		mail_free(&shards[i].replica.mail);
	}
	fixture_remove(&directory);
}
