// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/cluster/router/site.h"

#include <check.h>
#include <ftw.h>
#include <stdio.h>
#include <unistd.h>

#include "porcupined/cluster/router/router_state.h"
#include "porcupined/mail/value/version.h"
#include "porcupined/store/replica/command.h"
#include "porcupined/store/replica/split.h"

#define SHARDS 2
#define LOG_MAX 8192
#define REQUIRE(condition) ((condition) ? (void)0 : abort()) /* check's macros are for the test's thread */

struct replica {
	struct mail_replica public;
	struct mail_cluster cluster;
	struct store_proposer proposer;
	struct node *node;
	unsigned shard;
	size_t applied;
};

struct node {
	struct mail_host host;
	unsigned index;
	pthread_t thread;
	struct keel_worker_pool *workers;
	struct mail *router;
	struct replica replicas[SHARDS];
	atomic_bool lags, halted, idle;
	atomic_uint requests, park_at;
	struct errand *_Atomic parked;
	atomic_int references;
};

struct errand {
	struct keel_post post;
	struct node *node;
	unsigned from, epoch;
	void (*function)(struct errand *errand);
	sem_t *ended;
	size_t len;
	uint8_t data[];
};

static struct {
	char directory[256];
	struct node nodes[SITE_NODES];
	pthread_mutex_t lock, post_lock; /* the first for the logs */
	struct keel_buffer logs[SHARDS][LOG_MAX];
	size_t lengths[SHARDS];
	atomic_uint serving[SHARDS], epochs[SITE_NODES][SITE_NODES];
	atomic_bool mapped, cut[SITE_NODES][SITE_NODES], muted[SITE_NODES][SITE_NODES], avoided[SITE_NODES];
	_Atomic int states[SITE_NODES];
	atomic_size_t message_max;
	atomic_bool leased, upgrading;
} site;

/* ---- shards ---- */

struct outcome {
	sem_t ended;
	int error;
};

static void command_applied(void *arg, int error)
{
	((struct outcome *)arg)->error = error;
	sem_post(&((struct outcome *)arg)->ended);
}

/* own is for the log's last command, whose result is returned. */
static int replica_catch_up(struct replica *replica, const struct store_command_call *own)
{
	struct outcome outcome = { .error = 0 };

	sem_init(&outcome.ended, 0, 0);
	while (replica->applied < site.lengths[replica->shard]) {
		const struct keel_buffer *command = &site.logs[replica->shard][replica->applied++];
		struct store_command_call call = { 0 };

		if (own && replica->applied == site.lengths[replica->shard])
			call = *own;
		call.index = replica->applied + ((uint64_t)replica->shard << 40);
		call.done = command_applied;
		call.arg = &outcome;
		REQUIRE(!store_command_apply(replica->public.store, &call, command->data, command->len));
		sem_wait(&outcome.ended);
	}
	sem_destroy(&outcome.ended);
	return outcome.error;
}

static void replica_propose(struct store_proposer *proposer, struct keel_buffer *command, unsigned flags,
			    const struct store_command_call *call)
{
	struct replica *replica = KEEL_CONTAINER_OF(proposer, struct replica, proposer);
	int error;

	pthread_mutex_lock(&site.lock);
	REQUIRE(site.lengths[replica->shard] < LOG_MAX);
	site.logs[replica->shard][site.lengths[replica->shard]++] = *command;
	*command = (struct keel_buffer){ 0 };
	error = replica_catch_up(replica, call);
	for (unsigned i = 0; i < SITE_NODES; i++)
		if (!site.nodes[i].lags)
			replica_catch_up(&site.nodes[i].replicas[replica->shard], NULL);
	pthread_mutex_unlock(&site.lock);
	if (call->done)
		call->done(call->arg, error);
}

static void replica_barrier(struct mail_cluster *cluster, mail_cluster_done_fn done, void *arg)
{
	pthread_mutex_lock(&site.lock);
	replica_catch_up(KEEL_CONTAINER_OF(cluster, struct replica, cluster), NULL);
	pthread_mutex_unlock(&site.lock);
	done(arg, 0);
}

static void replica_lock(struct mail_cluster *cluster, const struct store_id *account, mail_cluster_done_fn done,
			 void *arg)
{
	const struct replica *own = KEEL_CONTAINER_OF(cluster, struct replica, cluster);
	bool held = false;

	for (unsigned i = 0; i < SITE_NODES; i++)
		held |= i != own->node->index &&
			mail_replicated_holds(site.nodes[i].replicas[own->shard].public.mail, account);
	done(arg, held ? -EBUSY : 0);
}

static uint64_t replica_directory_version(struct mail_cluster *cluster)
{
	return site.leased;
}

static void replica_open(struct node *node, unsigned shard)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct replica *replica = &node->replicas[shard];
	char path[512], children[300];
	struct store_config config;

	*replica = (struct replica){ .public.group = 2 + shard,
				     .cluster = { replica_barrier, replica_lock, replica_directory_version },
				     .proposer.propose = replica_propose,
				     .node = node,
				     .shard = shard };
	snprintf(children, sizeof(children), "%s/children%u", site.directory, node->index);
	snprintf(path, sizeof(path), shard ? "%s/children%u/0000000000000003.new" : "%s/store%u", site.directory,
		 node->index);
	store_config_defaults(&config);
	config.create = true;
	config.reserve = 0;
	config.segment_size = 4 << 20;
	config.proposer = &replica->proposer;
	config.origin = node->index + 1;
	config.split_path = children;
	ck_assert_msg(!store_open(path, &config, &error, &replica->public.store), "%s", keel_buffer_text(&error));
	ck_assert(!mail_replicated_new(replica->public.store, node->workers, &replica->cluster, &replica->public.mail));
}

/* ---- the host ---- */

static bool host_post(struct mail_host *host, struct keel_post *post)
{
	bool open;

	pthread_mutex_lock(&site.post_lock);
	open = !((struct node *)(void *)host)->halted;
	if (open)
		keel_post_send(host->box, post);
	pthread_mutex_unlock(&site.post_lock);
	return open;
}

static struct mail_replica *host_replica_get(struct mail_host *host, uint16_t bucket)
{
	struct node *node = (void *)host;
	const unsigned shard = site.mapped && bucket >= SITE_SPLIT;

	if (!(site.serving[shard] >> node->index & 1))
		return NULL;
	node->references++;
	return &node->replicas[shard].public;
}

static void host_replica_put(struct mail_host *host, struct mail_replica *replica)
{
	((struct node *)(void *)host)->references--;
}

static void host_route(struct mail_host *host, uint16_t bucket, struct mail_route *route)
{
	const unsigned own = ((struct node *)(void *)host)->index;
	const bool mapped = site.mapped, upper = mapped && bucket >= SITE_SPLIT;

	*route = (struct mail_route){ 2 + upper, upper ? SITE_SPLIT : 0,
				      mapped && !upper ? SITE_SPLIT - 1 : STORE_BUCKETS - 1 };
	for (unsigned i = 0; i < SITE_NODES; i++)
		if (i != own && site.serving[upper] >> i & 1 && !site.cut[own][i] && !site.avoided[i])
			route->nodes[route->count++] = i + 1;
}

/* So that requests have both their lowest and their newest encoding. */
static unsigned host_version(struct mail_host *host)
{
	return site.upgrading || ((struct node *)(void *)host)->index % 2 ? CLUSTER_VERSION_OLDEST
									  : CLUSTER_VERSION_LATEST;
}

static enum mail_peer host_await(struct mail_host *host, uint64_t id)
{
	return site.states[id - 1];
}

static void errand_run(struct keel_post *post)
{
	struct errand *errand = (void *)post;

	errand->function(errand);
	if (errand->ended)
		sem_post(errand->ended);
	free(errand);
}

static struct errand *errand_new(unsigned node, unsigned from, void (*function)(struct errand *errand), size_t len)
{
	struct errand *errand = malloc(sizeof(*errand) + len);

	REQUIRE(errand);
	*errand = (struct errand){ { .run = errand_run },   &site.nodes[node], from,
				   site.epochs[from][node], function,          .len = len };
	return errand;
}

static void errand_wait(unsigned node, unsigned from, void (*function)(struct errand *errand))
{
	struct errand *errand = errand_new(node, from, function, 0);
	sem_t ended;

	sem_init(&ended, 0, 0);
	errand->ended = &ended;
	keel_post_send(site.nodes[node].host.box, &errand->post);
	sem_wait(&ended);
	sem_destroy(&ended);
}

static void message_arrive(struct errand *errand)
{
	if (errand->epoch == site.epochs[errand->from][errand->node->index])
		REQUIRE(mail_router_receive(errand->node->router, errand->from + 1, errand->data, errand->len));
}

static int host_send(struct mail_host *host, uint64_t id, const void *data, size_t len)
{
	struct node *node = (void *)host;
	struct errand *errand = errand_new((unsigned)id - 1, node->index, message_arrive, len);
	const bool cut = site.cut[node->index][id - 1];

	memcpy(errand->data, data, len);
	node->requests += !cut && errand->data[0] == ROUTER_REQUEST;
	if (len > site.message_max)
		site.message_max = len;
	if (!cut && errand->data[0] == ROUTER_REQUEST && node->requests == node->park_at)
		node->parked = errand;
	else if (cut || site.muted[node->index][id - 1] || !host_post(&errand->node->host, &errand->post))
		free(errand);
	return cut ? -ENOTCONN : 0;
}

static void *node_main(void *arg)
{
	struct node *node = arg;

	keel_owner_claim(&node->host.owner);
	while (!node->halted)
		event_base_loop(node->host.base, EVLOOP_ONCE);
	mail_router_halt(node->router);
	keel_owner_release(&node->host.owner);
	return NULL;
}

/* ---- the test's side ---- */

void site_start(unsigned serving, unsigned timeout_ms)
{
	const char *tmp = getenv("TMPDIR");

	memset(&site, 0, sizeof(site));
	pthread_mutex_init(&site.lock, NULL);
	pthread_mutex_init(&site.post_lock, NULL);
	snprintf(site.directory, sizeof(site.directory), "%s/router-XXXXXX", tmp ? tmp : "/tmp");
	ck_assert_ptr_nonnull(mkdtemp(site.directory));
	site.serving[0] = serving;
	for (unsigned i = 0; i < SITE_NODES; i++) {
		struct node *node = &site.nodes[i];
		struct mail_router_options options = { NULL, site.directory, 16 << 20, 1 << 20, 8 << 20 };

		node->index = i;
		node->host = (struct mail_host){ .base = event_base_new(),
						 .timeout_ms = timeout_ms,
						 .post = host_post,
						 .replica_get = host_replica_get,
						 .replica_put = host_replica_put,
						 .route = host_route,
						 .send = host_send,
						 .await = host_await,
						 .version = host_version };
		ck_assert(!keel_post_box_new(node->host.base, &node->host.box));
		ck_assert(!keel_worker_pool_new(SITE_WORKERS, &node->workers));
		options.workers = node->workers;
		ck_assert(!mail_router_new(&node->host, &options, &node->router));
		replica_open(node, 0);
	}
	for (unsigned i = 0; i < SITE_NODES; i++)
		ck_assert(!pthread_create(&site.nodes[i].thread, NULL, node_main, &site.nodes[i]));
}

static void node_halt(struct errand *errand)
{
	pthread_mutex_lock(&site.post_lock);
	errand->node->halted = true;
	pthread_mutex_unlock(&site.post_lock);
}

static int path_remove(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
	return remove(path);
}

void site_stop(void)
{
	for (struct node *node = site.nodes; node < site.nodes + SITE_NODES; node++) {
		errand_wait(node->index, 0, node_halt);
		pthread_join(node->thread, NULL);
		mail_stop(node->router);
		keel_worker_pool_free(&node->workers);
	}
	for (struct node *node = site.nodes; node < site.nodes + SITE_NODES; node++) {
		ck_assert_int_eq(node->references, 0);
		keel_post_box_free(&node->host.box);
		mail_free(&node->router);
		event_base_free(node->host.base);
		for (unsigned shard = 0; shard < SHARDS; shard++) {
			store_close(&node->replicas[shard].public.store);
			mail_free(&node->replicas[shard].public.mail);
		}
	}
	for (unsigned shard = 0; shard < SHARDS; shard++)
		for (size_t i = 0; i < site.lengths[shard]; i++)
			keel_buffer_free(&site.logs[shard][i]);
	nftw(site.directory, path_remove, 8, FTW_DEPTH | FTW_PHYS);
}

struct mail *site_mail(unsigned node)
{
	return site.nodes[node].router;
}

struct keel_worker_pool *site_workers(unsigned node)
{
	return site.nodes[node].workers;
}

static void node_review(struct errand *errand)
{
	mail_router_review(errand->node->router);
}

void site_serve(unsigned shard, unsigned serving)
{
	site.serving[shard] = serving;
	if (shard)
		site.mapped = true;
	for (unsigned i = 0; i < SITE_NODES; i++)
		errand_wait(i, 0, node_review);
}

void site_split(void)
{
	struct replica *first = &site.nodes[0].replicas[0];
	struct keel_buffer command = { 0 };

	ck_assert(!store_command_encode_split(first->public.store, SITE_SPLIT, 3, "", 0, &command));
	replica_propose(&first->proposer, &command, 0, &(struct store_command_call){ 0 });
	for (unsigned i = 0; i < SITE_NODES; i++)
		replica_open(&site.nodes[i], 1);
}

void site_lag(unsigned node, bool lags)
{
	site.nodes[node].lags = lags;
}

void site_lease(void)
{
	site.leased = true;
}

void site_avoid(unsigned node, enum mail_peer state)
{
	site.avoided[node] = true;
	site.states[node] = state;
}

void site_upgrade_begin(void)
{
	site.upgrading = true;
}

void site_mute(unsigned from, unsigned to)
{
	site.muted[from][to] = true;
}

static void node_disconnect(struct errand *errand)
{
	mail_router_disconnect(errand->node->router, errand->from + 1);
}

void site_cut(unsigned a, unsigned b)
{
	site.cut[a][b] = site.cut[b][a] = true;
	site.epochs[a][b]++;
	site.epochs[b][a]++;
	errand_wait(a, b, node_disconnect);
	errand_wait(b, a, node_disconnect);
}

void site_connect(unsigned a, unsigned b)
{
	site.muted[a][b] = site.muted[b][a] = false;
	site.cut[a][b] = site.cut[b][a] = false;
	errand_wait(a, 0, node_review);
	errand_wait(b, 0, node_review);
}

static void node_check_idle(struct errand *errand)
{
	errand->node->idle = !router_of(errand->node->router)->active;
}

void site_drain(void)
{
	for (unsigned i = 0; i < SITE_NODES; i++)
		for (site.nodes[i].idle = false; !site.nodes[i].idle; usleep(1000))
			errand_wait(i, 0, node_check_idle);
}

static void node_drain(struct errand *errand)
{
	errand->node->idle = mail_router_drain(errand->node->router);
}

void site_retire(unsigned node)
{
	for (site.nodes[node].idle = false; !site.nodes[node].idle; usleep(1000))
		errand_wait(node, 0, node_drain);
}

unsigned site_requests(unsigned node)
{
	return site.nodes[node].requests;
}

void site_park(unsigned node, unsigned nth)
{
	site.nodes[node].park_at = site.nodes[node].requests + nth;
}

bool site_has_parked(unsigned node)
{
	return site.nodes[node].parked;
}

void site_unpark(unsigned node)
{
	struct errand *errand = atomic_exchange(&site.nodes[node].parked, NULL);

	REQUIRE(host_post(&errand->node->host, &errand->post));
}

size_t site_message_max(void)
{
	return site.message_max;
}
