// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/sweep.h"

#include <errno.h>
#include <sys/param.h>

#include "porcupined/cluster/member/member.h"
#include "porcupined/cluster/router/router.h"
#include "porcupined/mail/queue/queue.h"
#include "porcupined/store/store.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"

#define SLICE_MS 5 /* of work in a step */
#define PAGE_FULL 1

/* ---- accounts ---- */

static int page_add(const struct store_account *account, void *arg)
{
	struct sweep_page *page = arg;

	page->accounts[page->n++] = *account;
	return page->n == SWEEP_PAGE_ACCOUNTS ? PAGE_FULL : 0;
}

static int page_fill(struct sweep_page *page, struct store *store, const char *after)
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
static int page_read(struct sweep_page *page, struct node *node, uint16_t first, const char *after)
{
	struct mail_replica *replica;
	struct mail_host *host;
	int ret;

	page->n = page->at = 0;
	if (!node->member)
		return page_fill(page, node->store, after);
	host = member_host(node->member);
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

int sweep_account_is_reachable(const struct sweep_visit *visit)
{
	struct mail_resolve resolve = { 0 };

	memcpy(resolve.address, visit->account->address, sizeof(resolve.address));
	if (mail_resolve(visit->node->mail, &resolve) != MAIL_DONE)
		return resolve.call.error;
	return resolve.local && resolve.n;
}

/* ---- a pass ---- */

static void sweep_fail(struct sweep *sweep, const struct sweep_task *task, const char *address, int error)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };

	sweep->error = error;
	snprintf(sweep->failed, sizeof(sweep->failed), "%s", address);
	if (task->failures)
		keel_count(task->failures);
	keel_log_limited(&limit, KEEL_LOG_WARNING, "sweep failed; the next pass repeats it", "task", task->name,
			 "account", address, "why", strerror(-error), NULL);
}

static void sweep_begin(struct sweep *sweep, struct node *node)
{
	const uint64_t visited = sweep->visited;
	struct mail_host *host;

	memset(sweep, 0, sizeof(*sweep));
	sweep->visited_before = visited;
	sweep->shards = 1;
	if (!node->member)
		return;
	host = member_host(node->member);
	sweep->shards = host->led(host, sweep->firsts, STORE_BUCKETS);
	sweep->shards = MIN(sweep->shards, STORE_BUCKETS);
}

static void sweep_turn_page(struct sweep *sweep, const struct sweep_task *task, struct node *node)
{
	struct sweep_page *page = &sweep->page;
	const int ret = page_read(page, node, sweep->firsts[sweep->shard], sweep->after);

	if (ret) {
		sweep_fail(sweep, task, sweep->after, ret);
		page->n = 0;
	}
	if (page->n == SWEEP_PAGE_ACCOUNTS) {
		memcpy(sweep->after, page->accounts[page->n - 1].address, sizeof(sweep->after));
		return;
	}
	*sweep->after = '\0';
	sweep->shard++;
}

static void sweep_visit_next(struct sweep *sweep, const struct sweep_task *task, const struct job_step *step)
{
	struct sweep_page *page = &sweep->page;
	const struct sweep_visit visit = { step->node, step->rules, &page->accounts[page->at], page->usages[page->at],
					   step->state };
	const bool is_visited = account_is_users(visit.account);
	const int ret = is_visited ? task->visit(&visit) : 0;

	if (ret == SWEEP_AGAIN)
		return;
	if (ret && ret != -ECANCELED)
		sweep_fail(sweep, task, visit.account->address, ret);
	sweep->visited += is_visited;
	page->at++;
}

/* Returns false at the end of the pass. */
static bool sweep_advance(struct sweep *sweep, const struct sweep_task *task, const struct job_step *step)
{
	if (sweep->page.at < sweep->page.n)
		sweep_visit_next(sweep, task, step);
	else if (sweep->shard < sweep->shards)
		sweep_turn_page(sweep, task, step->node);
	else
		return false;
	return true;
}

enum job_outcome sweep_step(struct sweep *sweep, const struct sweep_task *task, struct job_step *step)
{
	const uint64_t end = mail_now() + SLICE_MS, cpu_ns = keel_clock_ns(CLOCK_THREAD_CPUTIME_ID);
	bool has_more;

	if (step->begins_run)
		sweep_begin(sweep, step->node);
	do
		has_more = sweep_advance(sweep, task, step);
	while (has_more && mail_now() < end);
	sweep->cpu_ns += keel_clock_ns(CLOCK_THREAD_CPUTIME_ID) - cpu_ns;
	if (has_more) {
		/* The previous pass gives the estimate. */
		job_progress(step, sweep->visited, sweep->visited < sweep->visited_before ? sweep->visited_before : 0);
		return JOB_CONTINUE;
	}
	job_progress(step, sweep->visited, sweep->visited);
	if (task->passes)
		keel_count(task->passes);
	if (!sweep->error)
		return JOB_DONE;
	return job_fail(step, "cannot visit %s: %s", *sweep->failed ? sweep->failed : "a shard",
			strerror(-sweep->error));
}
