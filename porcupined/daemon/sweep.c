// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/sweep.h"

#include <errno.h>

#include "porcupined/cluster/member/member.h"
#include "porcupined/cluster/router/router.h"
#include "porcupined/mail/queue/queue.h"
#include "porcupined/store/store.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"

#define PAGE_ACCOUNTS 64 /* that are read while a replica is referenced */
#define FIRST_REST_MS 5000
#define SLICE_MS 5     /* of work between two pauses */
#define PAUSE_FACTOR 3 /* a pause takes so many times as long as the work before it */
#define PAUSE_MAX_MS 1000
#define PAGE_FULL 1

struct page {
	struct store_account accounts[PAGE_ACCOUNTS];
	struct store_usage usages[PAGE_ACCOUNTS];
	size_t n;
};

struct sweep {
	const struct sweep_task *task;
	pthread_t thread;
	bool started;
	uint64_t slice_start;
};

static struct sweep sweeps[] = { { &quota_warning_task }, { &retention_task } };

static struct {
	struct node *node;
	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct rules *rules; /* under the lock; NULL ends the threads */
} shared = { .lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER };

/* ---- waiting ---- */

/* The caller holds the lock. May return early. */
static void change_wait(uint64_t ms)
{
	const struct timespec until = keel_clock_deadline(CLOCK_MONOTONIC, ms);

	pthread_cond_clockwait(&shared.changed, &shared.lock, CLOCK_MONOTONIC, &until);
}

/* Pauses if a slice is used up. Returns a reference to the rules, or NULL if the pass is to end. */
static struct rules *sweep_yield(struct sweep *sweep)
{
	const uint64_t worked = mail_now() - sweep->slice_start;
	struct rules *rules = NULL;

	pthread_mutex_lock(&shared.lock);
	/* Time spent waiting for a commit counts, so a pass slows down on a busy node. */
	if (shared.rules && worked >= SLICE_MS) {
		change_wait(PAUSE_FACTOR * worked < PAUSE_MAX_MS ? PAUSE_FACTOR * worked : PAUSE_MAX_MS);
		sweep->slice_start = mail_now();
	}
	if (shared.rules && sweep->task->rest_ms(shared.rules, 0))
		rules = rules_get(shared.rules);
	pthread_mutex_unlock(&shared.lock);
	return rules;
}

/* Waits until a pass is due. Returns false when the thread is to end. */
static bool sweep_rest(const struct sweep *sweep, bool is_first, uint64_t cpu_ms)
{
	uint64_t since = mail_now();
	bool is_due;

	pthread_mutex_lock(&shared.lock);
	while (shared.rules) {
		const uint64_t rested = mail_now() - since;
		uint64_t rest = sweep->task->rest_ms(shared.rules, cpu_ms);

		if (!rest) {
			pthread_cond_wait(&shared.changed, &shared.lock);
			since = mail_now();
			is_first = true;
			continue;
		}
		if (is_first && rest > FIRST_REST_MS)
			rest = FIRST_REST_MS;
		if (rested >= rest)
			break;
		change_wait(rest - rested);
	}
	is_due = shared.rules;
	pthread_mutex_unlock(&shared.lock);
	if (is_first && sweep->task->reset)
		sweep->task->reset();
	return is_due;
}

/* ---- accounts ---- */

static int page_add(const struct store_account *account, void *arg)
{
	struct page *page = arg;

	page->accounts[page->n++] = *account;
	return page->n == PAGE_ACCOUNTS ? PAGE_FULL : 0;
}

static int page_fill(struct page *page, struct store *store, const char *after)
{
	int ret = store_each_account_after(store, after, page_add, page);

	if (ret == PAGE_FULL)
		ret = 0;
	for (size_t i = 0; !ret && i < page->n; i++)
		ret = store_usage(store, &page->accounts[i].id, &page->usages[i]);
	return ret;
}

static bool host_leads(struct mail_host *host, uint16_t first)
{
	uint16_t firsts[STORE_BUCKETS];
	const size_t n = host->led(host, firsts, KEEL_COUNT(firsts));

	for (size_t i = 0; i < n && i < KEEL_COUNT(firsts); i++)
		if (firsts[i] == first)
			return true;
	return false;
}

/* Reads the next accounts of the shard that begins at the bucket first; none if this node does not lead it. */
static int page_read(struct page *page, uint16_t first, const char *after)
{
	struct mail_replica *replica;
	struct mail_host *host;
	int ret;

	page->n = 0;
	if (!shared.node->member)
		return page_fill(page, shared.node->store, after);
	host = member_host(shared.node->member);
	replica = host_leads(host, first) ? host->replica_get(host, first) : NULL;
	if (!replica)
		return 0;
	ret = page_fill(page, replica->store, after);
	host->replica_put(host, replica);
	return ret;
}

/* The address of a removed account begins with a control character. */
static bool account_is_users(const struct store_account *account)
{
	if ((uint8_t)*account->address < ' ' || account->flags & STORE_ACCOUNT_LIST)
		return false;
	return strcmp(account->address, QUEUE_ADDRESS) != 0;
}

/* ---- a pass ---- */

static void sweep_log_failure(const struct sweep *sweep, const char *address, int error)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };

	keel_count(sweep->task->failures);
	keel_log_limited(&limit, KEEL_LOG_WARNING, "sweep failed; the next pass repeats it", "task", sweep->task->name,
			 "account", address, "why", strerror(-error), NULL);
}

/* This and the next two return false if the pass is to end. */
static bool sweep_account(struct sweep *sweep, const struct store_account *account, struct store_usage usage)
{
	int ret;

	do {
		struct rules *rules = sweep_yield(sweep);

		if (!rules)
			return false;
		ret = sweep->task->visit(&(struct sweep_visit){ shared.node, rules, account, usage });
		rules_put(&rules);
	} while (ret == SWEEP_AGAIN);
	if (ret && ret != -ECANCELED)
		sweep_log_failure(sweep, account->address, ret);
	return true;
}

static bool sweep_shard(struct sweep *sweep, uint16_t first)
{
	char after[STORE_ADDRESS_MAX] = "";
	struct page page;

	for (;;) {
		const int ret = page_read(&page, first, after);

		if (ret) {
			sweep_log_failure(sweep, after, ret);
			return true;
		}
		for (size_t i = 0; i < page.n; i++)
			if (account_is_users(&page.accounts[i]) &&
			    !sweep_account(sweep, &page.accounts[i], page.usages[i]))
				return false;
		if (page.n < PAGE_ACCOUNTS)
			return true;
		memcpy(after, page.accounts[page.n - 1].address, sizeof(after));
	}
}

static bool sweep_pass(struct sweep *sweep)
{
	struct mail_host *host = shared.node->member ? member_host(shared.node->member) : NULL;
	uint16_t firsts[STORE_BUCKETS] = { 0 };
	const size_t n = host ? host->led(host, firsts, KEEL_COUNT(firsts)) : 1;

	sweep->slice_start = mail_now();
	for (size_t i = 0; i < n && i < KEEL_COUNT(firsts); i++)
		if (!sweep_shard(sweep, firsts[i]))
			return false;
	return true;
}

static void *sweep_run(void *arg)
{
	struct sweep *sweep = arg;
	bool is_first = true;
	uint64_t cpu_ms = 0;

	while (sweep_rest(sweep, is_first, cpu_ms)) {
		const uint64_t start = keel_clock_ms(CLOCK_THREAD_CPUTIME_ID);

		is_first = !sweep_pass(sweep);
		cpu_ms = keel_clock_ms(CLOCK_THREAD_CPUTIME_ID) - start;
		if (!is_first)
			keel_count(sweep->task->passes);
	}
	return NULL;
}

/* ---- the main thread ---- */

static bool rests_differ(const struct rules *one, const struct rules *other)
{
	if (!one || !other)
		return true;
	for (size_t i = 0; i < KEEL_COUNT(sweeps); i++)
		if (sweeps[i].task->rest_ms(one, 0) != sweeps[i].task->rest_ms(other, 0))
			return true;
	return false;
}

static void rules_replace(struct rules *rules)
{
	pthread_mutex_lock(&shared.lock);
	/* Each change of the directory renews the rules, and must not cut the pauses short. */
	if (rests_differ(shared.rules, rules))
		pthread_cond_broadcast(&shared.changed);
	rules_put(&shared.rules);
	shared.rules = rules ? rules_get(rules) : NULL;
	pthread_mutex_unlock(&shared.lock);
}

int sweeps_start(struct node *node)
{
	int ret = 0;

	shared.node = node;
	rules_replace(node->rules);
	for (struct sweep *sweep = sweeps; !ret && sweep < sweeps + KEEL_COUNT(sweeps); sweep++) {
		ret = keel_thread_start(&sweep->thread, sweep->task->name, sweep_run, sweep);
		sweep->started = !ret;
	}
	return ret;
}

void sweeps_configure(struct rules *rules)
{
	if (shared.rules)
		rules_replace(rules);
}

void sweeps_stop(void)
{
	rules_replace(NULL);
	for (struct sweep *sweep = sweeps; sweep < sweeps + KEEL_COUNT(sweeps); sweep++) {
		if (sweep->started)
			pthread_join(sweep->thread, NULL);
		sweep->started = false;
	}
}
