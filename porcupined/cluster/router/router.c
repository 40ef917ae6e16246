// SPDX-License-Identifier: GPL-2.0-or-later
/* The router as a backend: selects the handling of each call, and passes on the host's events. */
#include <unistd.h>

#include "porcupined/mail/value/address.h"
#include "porcupined/store/local/maildrop.h"
#include "porcupined/cluster/router/router_state.h"
#include "porcupined/mail/queue/queue.h"

/* ---- helpers of all files ---- */

static size_t table_chain(uint64_t node, uint64_t id)
{
	return (node * 0x9e3779b1u + id) % ROUTER_CHAINS;
}

void router_table_add(struct router_table *table, struct router_entry *entry, uint64_t node, uint64_t id)
{
	keel_assert(!entry->link.le_prev);
	entry->node = node;
	entry->id = id;
	LIST_INSERT_HEAD(&table->chains[table_chain(node, id)], entry, link);
}

struct router_entry *router_table_find(const struct router_table *table, uint64_t node, uint64_t id)
{
	struct router_entry *entry = LIST_FIRST(&table->chains[table_chain(node, id)]);

	while (entry && (entry->node != node || entry->id != id))
		entry = LIST_NEXT(entry, link);
	return entry;
}

void router_table_remove(struct router_entry *entry)
{
	if (entry->link.le_prev)
		LIST_REMOVE(entry, link);
	entry->link.le_prev = NULL;
}

void router_timer_set(struct event *timer, uint64_t ms)
{
	if (ms)
		event_add(timer, &(struct timeval){ (time_t)(ms / 1000), (suseconds_t)(ms % 1000 * 1000) });
	else
		event_active(timer, EV_TIMEOUT, 0);
}

/* The callers' workers will not do: all of them may be waiting for a node whose workers all wait for this one. */
struct keel_worker_pool *router_workers(struct router *router)
{
	router_check_thread(router);
	if (!router->workers)
		keel_worker_pool_new_named("router", keel_worker_pool_size(0, sysconf(_SC_NPROCESSORS_ONLN)),
					   &router->workers);
	return router->workers;
}

int router_replica_start(struct mail_replica *replica, struct mail_call *call)
{
	call->routed = true;
	return mail_call_run(replica->mail, call) == MAIL_PENDING ? MAIL_STARTED : call->error;
}

enum mail_peer router_await(struct router *router, uint64_t node)
{
	router_check_thread(router);
	return router->host->await ? router->host->await(router->host, node) : MAIL_PEER_WORKING;
}

bool router_replica_serves(struct router *router, const struct mail_replica *replica, uint16_t bucket)
{
	struct mail_replica *current = router->host->replica_get(router->host, bucket);
	const bool same = current == replica;

	if (current)
		router->host->replica_put(router->host, current);
	return same;
}

struct blocking_job {
	struct keel_worker_job job;
	struct mail_call *call;
	int (*run)(struct mail_call *call);
	int error;
};

static void blocking_job_run(struct keel_worker_job *job)
{
	struct blocking_job *blocking = KEEL_CONTAINER_OF(job, struct blocking_job, job);

	blocking->error = blocking->run(blocking->call);
}

static void blocking_job_done(struct keel_worker_job *job)
{
	KEEL_AUTO_FREE struct blocking_job *blocking = KEEL_CONTAINER_OF(job, struct blocking_job, job);

	mail_call_end_here(blocking->call, blocking->error);
}

int router_run_blocking(struct mail_call *call, int (*run)(struct mail_call *call))
{
	struct router *router = router_of(call->mail);
	struct blocking_job *blocking;
	bool stopped;

	if (!call->box)
		return call->nowait ? -EAGAIN : run(call);
	blocking = malloc(sizeof(*blocking));
	if (!blocking)
		return -ENOMEM;
	*blocking = (struct blocking_job){ { .run = blocking_job_run, .done = blocking_job_done, .back = call->box },
					   call,
					   run };
	pthread_mutex_lock(&router->lock);
	stopped = router->stopped;
	if (!stopped)
		keel_worker_submit(router->callers, KEEL_WORKER_QUICK, &blocking->job);
	pthread_mutex_unlock(&router->lock);
	if (stopped)
		free(blocking);
	return stopped ? -ECANCELED : MAIL_STARTED;
}

/* ---- the backend ---- */

static int core_start(struct mail *core, struct mail_call *outer)
{
	struct router_call *call = router_call_wrap(KEEL_CONTAINER_OF(core, struct router, core), outer, NULL);

	return call ? router_call_start(call) : -ENOMEM;
}

static int submit_start(struct router *router, struct mail_submit *request)
{
	if (request->command == MAIL_DIRECTORY)
		return router_run_blocking(&request->call, router_directory_edit);
	if (request->call.bucket == MAIL_BUCKET_ALL)
		return -EINVAL;
	return request->command == MAIL_KEYWORD ? router_watch_keyword(router, request)
						: core_start(&router->core, &request->call);
}

static int router_start(struct mail *mail, struct mail_call *call)
{
	struct router *router = router_of(mail);
	const bool all = call->bucket == MAIL_BUCKET_ALL;
	void *request = call;

	if (router->stopped)
		return -ECANCELED;
	switch (call->op) {
	case MAIL_OP_RESOLVE:
		return router_resolve_start(router, request);
	case MAIL_OP_ACCOUNT:
		return router_account_start(router, request);
	case MAIL_OP_SUBMIT:
		return submit_start(router, request);
	case MAIL_OP_LIST:
		return all ? router_run_blocking(call, router_directory_list) : router_watch_list(router, request);
	case MAIL_OP_READ_OPEN:
		return router_read_open(router, request);
	case MAIL_OP_READ_NEXT:
		return router_read_next(request);
	case MAIL_OP_WATCH:
		return router_watch_start(router, request);
	case MAIL_OP_LOCK:
		return router_lock_start(router, request);
	default:
		return all ? router_run_blocking(call, router_sync_all) : core_start(&router->core, call);
	}
}

static int router_writable(struct mail *mail)
{
	struct mail_host *host = router_of(mail)->host;

	return host->writable(host);
}

static int router_body_open(struct mail *mail, void **spool)
{
	*spool = spool_new(&router_of(mail)->spools);
	return *spool ? 0 : -ENOMEM;
}

static int router_body_append(void *spool, const void *data, size_t n)
{
	return spool_append(spool, data, n);
}

static int router_body_read(const void *spool, uint64_t offset, void *out, size_t n)
{
	return spool_read(spool, offset, out, n);
}

static void router_body_next(void *spool)
{
	spool_next(spool);
}

static void router_body_exempt(void *spool)
{
	spool_exempt(spool);
}

static void router_body_close(void *spool)
{
	spool_free(spool);
}

static bool router_owns_queue(struct mail *mail)
{
	struct mail_host *host = router_of(mail)->host;
	uint16_t firsts[STORE_BUCKETS];
	const size_t n = host->led(host, firsts, KEEL_COUNT(firsts));
	struct mail_route route;

	host->route(host, address_bucket(QUEUE_ADDRESS), &route);
	for (size_t i = 0; i < n && i < KEEL_COUNT(firsts); i++)
		if (firsts[i] == route.first)
			return true;
	return false;
}

static unsigned router_version(struct mail *mail)
{
	struct mail_host *host = router_of(mail)->host;

	return host->version(host);
}

static bool router_has_node(struct mail *mail, const char *name)
{
	struct mail_host *host = router_of(mail)->host;

	return host->has_node(host, name);
}

static void router_stop(struct mail *mail)
{
	struct router *router = router_of(mail);

	pthread_mutex_lock(&router->lock);
	router->stopped = true;
	pthread_mutex_unlock(&router->lock);
}

static void router_free(struct mail *mail)
{
	struct router *router = router_of(mail);

	if (!router->halted)
		mail_router_halt(mail);
	maildrops_free(&router->maildrops);
	pthread_mutex_destroy(&router->lock);
	free((void *)router->spools.path);
	free(router);
}

static const struct mail_backend router_backend = {
	.start = router_start,
	.writable = router_writable,
	.version = router_version,
	.body_open = router_body_open,
	.body_append = router_body_append,
	.body_read = router_body_read,
	.body_next = router_body_next,
	.body_exempt = router_body_exempt,
	.body_close = router_body_close,
	.read_close = router_read_close,
	.unwatch = router_unwatch,
	.unlock = router_unlock,
	.owns_queue = router_owns_queue,
	.has_node = router_has_node,
	.stop = router_stop,
	.free = router_free,
};

static const struct mail_backend core_backend = { .start = core_start };

/* ---- the host's side ---- */

static void router_tick(evutil_socket_t fd, short what, void *arg)
{
	struct router *router = arg;

	router_check_thread(router);
	router_holds_tick(router);
	router_serve_tick(router);
	router_timer_set(&router->tick, ROUTER_TICK_MS);
}

int mail_router_new(struct mail_host *host, const struct mail_router_options *options, struct mail **out)
{
	struct router *router = calloc(1, sizeof(*router));
	char *path = strdup(options->spool_path);

	if (!router || !path || maildrops_new(&router->maildrops)) {
		free(router);
		free(path);
		return -ENOMEM;
	}
	router->mail.backend = &router_backend;
	router->core.backend = &core_backend;
	router->host = host;
	router->callers = options->workers;
	router->spools =
		(struct spool_area){ path, options->message_size, options->body_memory, options->total_memory };
	TAILQ_INIT(&router->served);
	pthread_mutex_init(&router->lock, NULL);
	evtimer_assign(&router->tick, host->base, router_tick, router);
	router_timer_set(&router->tick, ROUTER_TICK_MS);
	*out = &router->mail;
	return 0;
}

void mail_router_review(struct mail *mail)
{
	struct router *router = router_of(mail);

	router_check_thread(router);
	if (router->halted)
		return;
	router_serve_review(router);
	router_bindings_review(router);
}

bool mail_router_drain(struct mail *mail)
{
	struct router *router = router_of(mail);

	router_check_thread(router);
	router->draining = true;
	return !router_serve_is_busy(router) && router_links_are_idle(router);
}

void mail_router_halt(struct mail *mail)
{
	struct router *router = router_of(mail);

	router_check_thread(router);
	if (router->halted)
		return;
	pthread_mutex_lock(&router->lock);
	router->halted = true;
	pthread_mutex_unlock(&router->lock);
	event_del(&router->tick);
	router_calls_halt(router);
	router_serve_disconnect(router, 0);
	router_links_halt(router);
	while (router->active)
		event_base_loop(router->host->base, EVLOOP_ONCE);
	keel_post_box_run(router->host->box);
	keel_assert(LIST_EMPTY(&router->calls) && TAILQ_EMPTY(&router->served));
	router_holds_halt(router);
	keel_worker_pool_free(&router->workers);
}
