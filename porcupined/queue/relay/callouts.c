// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/relay/callouts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "porcupined/queue/relay/probe.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"
#include "tools/lib/keel/sha256.h"

#define PROBES_MAX 32
#define ROUTE_PROBES_MAX 4 /* Postfix allows a client 50 connections, and Exchange 20 */
#define WAITING_MAX 1000
#define WAIT_SECONDS 20 /* for a free probe */

#define CACHE_SLOTS 65536
#define ACCEPTED_SECONDS 3600
#define FALLBACK_SECONDS (7 * 86400) /* for which an acceptance stands in for a server that is down */
#define REFUSED_SECONDS 60
#define OUTAGE_SECONDS 5

struct cache_entry {
	uint64_t key[2];
	uint64_t time; /* monotonic seconds */
	enum smtp_reason reason;
};

/* A new entry replaces the one in its slot. Acceptances are apart, so that guessed names cannot displace them. */
struct cache {
	struct cache_entry accepted[CACHE_SLOTS], failed[CACHE_SLOTS];
};

/* The entries that bear on a callout, with only their keys set. */
struct keys {
	struct cache_entry hop, recipient;
	struct cache_entry pair; /* a refusal may be due to the sender, and must not turn away other senders */
};

struct job {
	struct probe probe;
	TAILQ_ENTRY(job) link;
	struct callout *callout;
	struct rules *rules;
	struct keys keys;
};

struct callouts {
	struct outbound *outbound;
	struct cache *cache; /* from the first callout on */
	TAILQ_HEAD(, callout) waiting;
	TAILQ_HEAD(, job) jobs;
	size_t waiting_n;
};

/* ---- the cache ---- */

static bool key_make(struct keel_buffer *text, const char *addition, struct cache_entry *entry)
{
	uint8_t digest[EVP_MAX_MD_SIZE];

	if (keel_buffer_append(text, addition, strlen(addition) + 1))
		return false;
	if (!EVP_Digest(text->data, text->len, digest, NULL, keel_sha256(), NULL))
		return false;
	memcpy(entry->key, digest, sizeof(entry->key));
	return true;
}

/* Returns false if out of memory. */
static bool keys_make(const struct route *route, const struct callout *callout, struct keys *keys)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	keel_buffer_append(&text, route->name, strlen(route->name) + 1);
	if (!key_make(&text, route->hop, &keys->hop))
		return false;
	if (!key_make(&text, callout->addresses.recipient, &keys->recipient))
		return false;
	return key_make(&text, callout->addresses.sender, &keys->pair);
}

static bool key_equal(const struct cache_entry *a, const struct cache_entry *b)
{
	return !memcmp(a->key, b->key, sizeof(a->key));
}

static struct cache_entry *cache_find(struct cache_entry *table, const struct cache_entry *key, uint64_t max_age)
{
	struct cache_entry *entry = &table[key->key[0] % CACHE_SLOTS];

	return key_equal(entry, key) && dispatch_now() - entry->time < max_age ? entry : NULL;
}

static void cache_put(struct cache_entry *table, struct cache_entry key, enum smtp_reason reason)
{
	key.time = dispatch_now();
	key.reason = reason;
	table[key.key[0] % CACHE_SLOTS] = key;
}

/* ---- answers ---- */

static void callout_answer(struct callout *callout, enum smtp_reason reason)
{
	callout->reason = reason;
	keel_post_send(callout->back, &callout->post);
}

static void callout_defer(struct callout *callout, const char *hop, const char *why)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };

	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot verify a recipient at the next hop", "to",
			 callout->addresses.recipient, "server", hop, "why", why, NULL);
	callout_answer(callout, SMTP_REASON_UNVERIFIED);
}

/* Mail for an address that the server has accepted before waits in the queue. */
static void callout_fall_back(struct callout *callout, const struct keys *keys, const char *hop, const char *why)
{
	if (cache_find(callout->owner->cache->accepted, &keys->recipient, FALLBACK_SECONDS))
		callout_answer(callout, SMTP_REASON_NONE);
	else
		callout_defer(callout, hop, why);
}

static bool status_is_in(const char *status, const char *const *list)
{
	while (*list && strcmp(*list, status) != 0)
		list++;
	return *list;
}

/* RFC 3463. A refusal by policy or for a protocol error is temporary, since the operator can fix its cause. */
static enum smtp_reason outcome_reason(const struct smtp_outcome *outcome)
{
	static const char *const unknown[] = { "5.1.1", "5.1.6", "5.1.10", "5.2.1", NULL };
	/* Exim gives no status, and Exchange Online gives 5.4.1 for an unknown recipient. */
	static const char *const refused[] = { "5.0.0", "5.1.0", "5.1.3", "5.1.7", "5.1.8", "5.4.1", "5.6.7", NULL };
	const bool is_about_addresses = !outcome->code || outcome->code == 550 || outcome->code == 551 ||
					outcome->code == 553;

	if (outcome->fate == SMTP_FATE_TAKEN)
		return SMTP_REASON_NONE;
	if (outcome->fate != SMTP_FATE_REFUSED)
		return SMTP_REASON_UNVERIFIED;
	if (status_is_in(outcome->status, unknown))
		return SMTP_REASON_NO_SUCH_USER;
	if (is_about_addresses && status_is_in(outcome->status, refused))
		return SMTP_REASON_HOP_REFUSED;
	return SMTP_REASON_UNVERIFIED;
}

static void job_fail(struct job *job)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };
	const char *text = job->probe.outcome.text, *why = *text ? text : "no address was found in time";
	const char *hop = job->probe.route->hop;

	/* The server may stall on one sender, whose DNS it asks. That is not an outage. */
	if (!job->probe.asked) {
		cache_put(job->callout->owner->cache->failed, job->keys.hop, SMTP_REASON_UNVERIFIED);
		keel_log_limited(&limit, KEEL_LOG_WARNING, "next hop is unavailable", "server", hop, "why", why, NULL);
	}
	callout_fall_back(job->callout, &job->keys, hop, why);
}

static void job_answer(struct job *job)
{
	const struct smtp_outcome *outcome = &job->probe.outcome;
	const enum smtp_reason reason = outcome_reason(outcome);
	const char *hop = job->probe.route->hop;
	struct cache *cache = job->callout->owner->cache;
	struct cache_entry *accepted = cache_find(cache->accepted, &job->keys.recipient, FALLBACK_SECONDS);
	char why[sizeof(outcome->text) + 32];

	if (!job->probe.answered) {
		job_fail(job);
		return;
	}
	if (reason == SMTP_REASON_UNVERIFIED) {
		snprintf(why, sizeof(why), "%u %s %s", outcome->code, outcome->status, outcome->text);
		callout_defer(job->callout, hop, why);
		return;
	}
	if (reason == SMTP_REASON_NO_SUCH_USER && accepted)
		*accepted = (struct cache_entry){ 0 };
	if (reason == SMTP_REASON_NONE)
		cache_put(cache->accepted, job->keys.recipient, reason);
	else
		cache_put(cache->failed, job->keys.pair, reason);
	callout_answer(job->callout, reason);
}

/* ---- probes ---- */

static void job_done(struct probe *probe)
{
	KEEL_AUTO_FREE struct job *job = KEEL_CONTAINER_OF(probe, struct job, probe);
	struct callouts *callouts = job->callout->owner;

	TAILQ_REMOVE(&callouts->jobs, job, link);
	job_answer(job);
	rules_put(&job->rules);
	dispatch_soon(callouts->outbound);
}

static void callout_job_start(struct callout *callout, const struct route *route, const struct keys *keys)
{
	struct outbound *o = callout->owner->outbound;
	struct job *job = calloc(1, sizeof(*job));

	if (!job) {
		callout_defer(callout, route->hop, "out of memory");
		return;
	}
	job->callout = callout;
	job->rules = rules_get(o->rules);
	job->keys = *keys;
	job->probe = (struct probe){ .outbound = o,
				     .rules = job->rules,
				     .route = route,
				     .sender = callout->addresses.sender,
				     .recipient = callout->addresses.recipient,
				     .done = job_done };
	TAILQ_INSERT_TAIL(&callout->owner->jobs, job, link);
	probe_start(&job->probe);
}

/* Also false while a probe for the same recipient runs, whose answer may serve. */
static bool callouts_may_probe(const struct callouts *callouts, const struct keys *keys)
{
	const struct job *job;
	size_t all = 0, same_route = 0;

	TAILQ_FOREACH(job, &callouts->jobs, link)
	{
		if (key_equal(&job->keys.recipient, &keys->recipient))
			return false;
		all++;
		same_route += key_equal(&job->keys.hop, &keys->hop);
	}
	return all < PROBES_MAX && same_route < ROUTE_PROBES_MAX;
}

/* Answers the callout, or starts its probe. Returns false if it must wait. */
static bool callout_serve(struct callout *callout)
{
	struct callouts *callouts = callout->owner;
	const char *domain = strrchr(callout->addresses.recipient, '@') + 1;
	const struct route *route = routes_select(&callouts->outbound->rules->routes, domain, NULL);
	const struct cache_entry *refusal;
	struct keys keys = { 0 };

	if (!route || !*route->hop) {
		callout_defer(callout, "", "the domain has no route with a next hop: see porcupinectl route list");
		return true;
	}
	if (!callouts->cache)
		callouts->cache = calloc(1, sizeof(*callouts->cache));
	if (!callouts->cache || !keys_make(route, callout, &keys)) {
		callout_defer(callout, route->hop, "out of memory");
		return true;
	}
	refusal = cache_find(callouts->cache->failed, &keys.pair, REFUSED_SECONDS);
	if (cache_find(callouts->cache->accepted, &keys.recipient, ACCEPTED_SECONDS))
		callout_answer(callout, SMTP_REASON_NONE);
	else if (refusal)
		callout_answer(callout, refusal->reason);
	else if (cache_find(callouts->cache->failed, &keys.hop, OUTAGE_SECONDS))
		callout_fall_back(callout, &keys, route->hop, "the server has just failed");
	else if (callouts_may_probe(callouts, &keys))
		callout_job_start(callout, route, &keys);
	else if (dispatch_now() >= callout->deadline || callouts->waiting_n >= WAITING_MAX)
		callout_fall_back(callout, &keys, route->hop, "too many recipients wait for the server");
	else
		return false;
	return true;
}

static void callout_dispatch(struct callout *callout)
{
	struct callouts *callouts = callout->owner;

	if (callouts->outbound->draining) {
		callout_answer(callout, SMTP_REASON_UNVERIFIED);
		return;
	}
	if (callout_serve(callout))
		return;
	TAILQ_INSERT_TAIL(&callouts->waiting, callout, link);
	callouts->waiting_n++;
}

void callouts_run(struct callouts *callouts)
{
	for (size_t n = callouts->waiting_n; n; n--) {
		struct callout *callout = TAILQ_FIRST(&callouts->waiting);

		TAILQ_REMOVE(&callouts->waiting, callout, link);
		callouts->waiting_n--;
		callout_dispatch(callout);
	}
}

static void callout_arrive(struct keel_post *post)
{
	struct callout *callout = KEEL_CONTAINER_OF(post, struct callout, request);

	callout->deadline = dispatch_now() + MIN(WAIT_SECONDS, callout->owner->outbound->rules->queue.timeout + 1);
	callout_dispatch(callout);
}

void callouts_submit(struct callouts *callouts, struct callout *callout)
{
	callout->owner = callouts;
	callout->request.run = callout_arrive;
	keel_post_send(callouts->outbound->box, &callout->request);
}

/* ---- life cycle ---- */

struct callouts *callouts_new(struct outbound *outbound)
{
	struct callouts *callouts = calloc(1, sizeof(*callouts));

	if (!callouts)
		return NULL;
	callouts->outbound = outbound;
	TAILQ_INIT(&callouts->waiting);
	TAILQ_INIT(&callouts->jobs);
	return callouts;
}

void callouts_cancel(struct callouts *callouts)
{
	keel_assert(callouts->outbound->draining);
	callouts_run(callouts);
	for (struct job *job = TAILQ_FIRST(&callouts->jobs), *next; job; job = next) {
		next = TAILQ_NEXT(job, link);
		probe_cancel(&job->probe);
	}
}

void callouts_free(struct callouts **at)
{
	struct callouts *callouts = keel_take(*at);

	if (!callouts)
		return;
	keel_assert(TAILQ_EMPTY(&callouts->jobs) && !callouts->waiting_n);
	free(callouts->cache);
	free(callouts);
}
