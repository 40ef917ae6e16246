// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Accepting a message: one command in the holder shard. It starts on the caller's thread. The backend's thread takes
 * over if a split calls for a new plan, and to wait for the hand-overs.
 */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/cluster/handover/plan.h"
#include "porcupined/cluster/handover/state.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"

#define REPLAN_US 20000u
#define POLL_MIN_US 2000u
#define POLL_FIRST_MAX_US 32000u
#define OWN_SHARDS_MAX 16

struct accept {
	struct handover *handover;
	struct mail_submit *request; /* NULL: it has ended, and a poll is pending */
	uint16_t home;               /* the bucket for which the holder was chosen */
	struct handover_plan plan;
	struct mail_submit submit;
	uint64_t replan_until;

	/* On the backend's thread. */
	struct keel_post post;
	LIST_ENTRY(accept) link;
	struct event *timer;
	bool timed;   /* in the list of those that the stop must end */
	bool polling; /* a call is pending */
	struct store_account outbox;
	struct mail_list poll;
	uint64_t wait_until;
	unsigned poll_us;
	bool polled; /* a poll has had its answer */
};

static void accept_submitted(struct mail_call *call);

/* ---- the holder ---- */

static void holder_locate(struct mail_host *host, struct handover_holder *holder)
{
	struct mail_route route;

	host->route(host, holder->bucket, &route);
	holder->first = route.first;
	holder->last = route.last;
}

/* A home without room could not take a copy, so it gets a reference from outside its spread too. */
static bool holder_refers(const struct handover_holder *holder, uint16_t bucket)
{
	const struct accept *accept = holder->arg;
	struct mail_host *host = accept->handover->host;
	const int choice = bucket == accept->home ? holder->bucket : host->holder(host, bucket, holder->size);

	return choice != bucket &&
	       ((choice >= holder->first && choice <= holder->last) || !host->has_room(host, bucket, holder->size));
}

/* Mail for other servers alone goes to a shard that this node leads, which then sends it too. */
static uint16_t accept_choose_home(const struct accept *accept)
{
	static atomic_uint turn;
	const struct mail_submit *request = accept->request;
	struct mail_host *host = accept->handover->host;
	uint16_t firsts[OWN_SHARDS_MAX];
	size_t n;

	for (size_t i = 0; i < request->n_deliveries; i++)
		if (!request->deliveries[i].queued)
			return request->deliveries[i].bucket;
	n = host->led(host, firsts, OWN_SHARDS_MAX);
	return n ? firsts[turn++ % (n < OWN_SHARDS_MAX ? n : OWN_SHARDS_MAX)] : (uint16_t)(random() % STORE_BUCKETS);
}

static int accept_choose_holder(struct accept *accept, struct handover_holder *holder)
{
	const struct mail_submit *request = accept->request;
	struct mail_host *host = accept->handover->host;
	int bucket;

	accept->home = request->command == MAIL_DELIVER ? accept_choose_home(accept) : request->account->bucket;
	*holder = (struct handover_holder){ .bucket = accept->home,
					    .size = request->body ? request->body->size : 0,
					    .arg = accept };
	holder->queue = accept->handover->queue_known ? &accept->handover->queue : NULL;
	holder_locate(host, holder);
	if (!holder->first && holder->last == STORE_BUCKETS - 1)
		return 0;
	holder->refers = holder_refers;
	if (request->command != MAIL_DELIVER) {
		accept->home = HANDOVER_NO_BUCKET;
		return 0;
	}
	bucket = host->holder(host, accept->home, holder->size);
	if (bucket < 0)
		return bucket;
	holder->bucket = (uint16_t)bucket;
	if (bucket < holder->first || bucket > holder->last)
		holder_locate(host, holder);
	return 0;
}

static int accept_prepare(struct accept *accept)
{
	struct handover_plan *plan = &accept->plan;
	struct handover_holder holder;
	int ret = accept_choose_holder(accept, &holder);

	if (!ret)
		ret = handover_plan_build(plan, &holder, accept->request->deliveries, accept->request->n_deliveries);
	if (ret)
		return ret;
	free(accept->submit.reports);
	accept->submit = *accept->request;
	accept->submit.call = (struct mail_call){ 0 };
	handover_call_follow(&accept->submit.call, &accept->request->call, accept_submitted);
	if (accept->timer)
		accept->submit.call.box = accept->handover->box;
	accept->submit.deliveries = plan->deliveries;
	accept->submit.n_deliveries = plan->n;
	if (plan->handovers) {
		accept->submit.reports = calloc(plan->n, sizeof(*accept->submit.reports));
		if (!accept->submit.reports)
			return -ENOMEM;
	}
	return 0;
}

/* Returns whether the command is pending; otherwise submit.call.error has its result. */
static bool accept_submit(struct accept *accept)
{
	accept->submit.call.error = accept_prepare(accept);
	return !accept->submit.call.error && mail_submit(accept->handover->router, &accept->submit) == MAIL_PENDING;
}

/* ---- on the backend's thread ---- */

static void accept_free(struct accept *accept)
{
	keel_assert(!accept->timed && !accept->polling);
	if (accept->timer) {
		event_free(accept->timer);
		handover_put(accept->handover);
	}
	handover_plan_free(&accept->plan);
	free(accept->submit.reports);
	free(accept);
}

static void accept_disarm(struct accept *accept)
{
	if (!accept->timed)
		return;
	accept->timed = false;
	LIST_REMOVE(accept, link);
	evtimer_del(accept->timer);
}

/* Ends the call with the result of its last command, whether or not the hand-overs are done. */
static void accept_end(struct accept *accept)
{
	const int error = accept->submit.call.error;

	keel_owner_check(&accept->handover->owner);
	keel_assert(accept->request);
	accept_disarm(accept);
	mail_call_end(&keel_take(accept->request)->call, error == -EREMOTE ? -EAGAIN : error);
	if (!accept->polling)
		accept_free(accept);
}

static bool accept_arm(struct accept *accept, uint64_t us)
{
	const struct timeval delay = { (time_t)(us / 1000000), (suseconds_t)(us % 1000000) };

	keel_owner_check(&accept->handover->owner);
	accept_disarm(accept);
	if (!accept->timer || accept->handover->stopped || evtimer_add(accept->timer, &delay))
		return false;
	accept->timed = true;
	LIST_INSERT_HEAD(&accept->handover->accepts, accept, link);
	return true;
}

/* A poll may cross the network, so the first one waits for as long as two of three hand-overs have lately needed. */
static void poll_learn(struct handover *handover, bool arrived)
{
	unsigned us = handover->poll_first_us;

	us = arrived ? us - us / 8 : us + us / 4;
	if (us < POLL_MIN_US)
		us = POLL_MIN_US;
	handover->poll_first_us = us < POLL_FIRST_MAX_US ? us : POLL_FIRST_MAX_US;
}

static void accept_polled(struct mail_call *call)
{
	struct accept *accept = KEEL_CONTAINER_OF(call, struct accept, poll.call);

	keel_owner_check(&accept->handover->owner);
	keel_assert(accept->polling);
	accept->polling = false;
	if (!accept->polled && !call->error)
		poll_learn(accept->handover, !accept->poll.n);
	accept->polled = true;
	accept->poll_us += accept->poll_us / 4;
	if (!accept->request)
		accept_free(accept);
	else if ((!call->error && !accept->poll.n) || !accept_arm(accept, accept->poll_us))
		accept_end(accept);
}

/* Asks a replica of the holder whether the message's entries have left the outbox. */
static void accept_poll(struct accept *accept)
{
	const struct store_message *first = &accept->submit.reports[accept->plan.local];
	const struct store_message *last = &accept->submit.reports[accept->plan.local + accept->plan.handovers - 1];
	const uint64_t now = mail_now();

	if (now >= accept->wait_until || !accept_arm(accept, (accept->wait_until - now) * 1000)) {
		keel_count(&node_metric.handover_late);
		accept_end(accept);
		return;
	}
	accept->outbox = store_hidden_account(STORE_OUTBOX, store_hidden_bucket(&last->mailbox));
	accept->poll = (struct mail_list){ .call = handover_call(accept->handover, accept_polled),
					   .kind = MAIL_LIST_BETWEEN,
					   .account = &accept->outbox,
					   .mailbox = accept->outbox.id,
					   .since = first->lsn,
					   .until = last->lsn };
	accept->poll.call.synced = true;
	accept->poll.call.timeout_ms = HANDOVER_WAIT_MS;
	accept->polling = true;
	if (mail_list(accept->handover->router, &accept->poll) != MAIL_PENDING)
		accept_polled(&accept->poll.call);
}

/* Whether the result of the last command leaves something to do. */
static bool accept_continues(const struct accept *accept)
{
	if (!accept->submit.call.error)
		return accept->plan.handovers && !accept->request->skips_arrival;
	return accept->submit.call.error == -EREMOTE && (!accept->request->body || accept->request->body->spool) &&
	       mail_now() < accept->replan_until;
}

static void accept_continue(struct accept *accept)
{
	const unsigned learned_us = accept->handover->poll_first_us;
	const unsigned first_us = learned_us ? learned_us : POLL_MIN_US;

	accept->wait_until = mail_now() + HANDOVER_WAIT_MS;
	accept->poll_us = first_us / 4 > POLL_MIN_US ? first_us / 4 : POLL_MIN_US;
	if (!accept_continues(accept) || !accept_arm(accept, accept->submit.call.error ? REPLAN_US : first_us))
		accept_end(accept);
}

static void accept_timer_expired(evutil_socket_t fd, short what, void *arg)
{
	struct accept *accept = arg;

	keel_owner_check(&accept->handover->owner);
	accept_disarm(accept);
	if (accept->polling)
		accept->wait_until = 0;
	if (!accept->submit.call.error)
		accept_poll(accept);
	else if (!accept_submit(accept))
		accept_continue(accept);
}

static void accept_posted(struct keel_post *post)
{
	struct accept *accept = KEEL_CONTAINER_OF(post, struct accept, post);

	keel_owner_check(&accept->handover->owner);
	accept->timer = evtimer_new(accept->handover->base, accept_timer_expired, accept);
	accept->handover->users += accept->timer != NULL;
	accept_continue(accept);
}

void accepts_stop(struct handover *handover)
{
	keel_owner_check(&handover->owner);
	for (struct accept *accept = LIST_FIRST(&handover->accepts), *next; accept; accept = next) {
		next = LIST_NEXT(accept, link);
		accept_end(accept);
	}
}

/* ---- on the caller's thread ---- */

/* Returns the call's error, or MAIL_STARTED if the backend's thread has taken over. */
static int accept_settle(struct accept *accept)
{
	const int error = accept->submit.call.error;

	accept->post.run = accept_posted;
	if (accept_continues(accept) && handover_post(accept->handover, &accept->post))
		return MAIL_STARTED;
	accept_free(accept);
	return error == -EREMOTE ? -EAGAIN : error;
}

static void accept_submitted(struct mail_call *call)
{
	struct accept *accept = KEEL_CONTAINER_OF(call, struct accept, submit.call);
	struct mail_call *outer = &accept->request->call;
	int ret;

	if (accept->timer) {
		accept_continue(accept);
		return;
	}
	ret = accept_settle(accept);
	if (ret != MAIL_STARTED)
		mail_call_end_here(outer, ret);
}

int accept_start(struct handover *handover, struct mail_submit *request)
{
	struct accept *accept = calloc(1, sizeof(*accept));

	if (!accept)
		return -ENOMEM;
	accept->handover = handover;
	accept->request = request;
	accept->replan_until = mail_now() + handover->host->timeout_ms;
	return accept_submit(accept) ? MAIL_STARTED : accept_settle(accept);
}
