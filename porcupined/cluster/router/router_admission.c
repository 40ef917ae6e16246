// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Small bodies never wait. Medium ones share a quarter of store.total_memory and large ones the rest, so that neither
 * class waits for the other. Within a class the order is that of fair queueing: a smaller body overtakes larger ones,
 * but not for ever. There is no timer, because every admitted command ends by its deadline in the shard.
 */
#include "porcupined/cluster/router/router_state.h"
#include "tools/lib/keel/log.h"

#define COPIES 2             /* of a body, while its command is replicated and applied */
#define MEDIUM_SHARE 4       /* 1/4 of the limit is for medium bodies, */
#define MEDIUM_SIZE_SHARE 16 /* which have up to 1/16 of it */
/* A command that starts later than this before its deadline would risk an unknown outcome. */
#define DEADLINE_MARGIN_MS 45000

struct admission {
	struct mail_submit submit; /* a copy of the caller's, with another done() */
	struct mail_call *outer;
	struct router *router;
	struct mail_replica *replica; /* the caller holds the reference */
	struct admission_queue *queue;
	uint64_t bytes, budget;
	uint64_t finish; /* on the queue's clock; the lowest goes first */
	bool abandoned;
	LIST_ENTRY(admission) link;
	struct keel_post post;       /* wakes a call with a callback */
	struct keel_completion turn; /* wakes a blocking call */
};

/* A command that exceeds the whole budget runs alone. */
static bool admission_fits(const struct admission *admission)
{
	return !admission->queue->used || admission->queue->used + admission->bytes <= admission->budget;
}

static struct admission *queue_first(const struct admission_queue *queue)
{
	struct admission *first = NULL;

	/* The list has the newest first, so of equal ones the oldest wins. */
	for (struct admission *at = LIST_FIRST(&queue->waiting); at; at = LIST_NEXT(at, link))
		if (!first || at->finish <= first->finish)
			first = at;
	return first;
}

static void queue_admit(struct admission_queue *queue, struct admission *admission)
{
	queue->clock += admission->bytes / queue->count--;
	queue->used += admission->bytes;
	LIST_REMOVE(admission, link);
}

/* Returns 0 if the command is admitted at once, -EINPROGRESS if it is woken later, or -EAGAIN if it is refused. */
static int admission_enter(struct admission *admission)
{
	struct router_admission *all = &admission->router->admission;
	struct admission_queue *queue = admission->queue;
	const bool blocks = mail_call_blocks(admission->outer);
	int ret = -EINPROGRESS;

	pthread_mutex_lock(&admission->router->lock);
	admission->finish = queue->clock + admission->bytes;
	LIST_INSERT_HEAD(&queue->waiting, admission, link);
	queue->count++;
	if (admission_fits(admission) && queue_first(queue) == admission) {
		queue_admit(queue, admission);
		ret = 0;
	} else if (blocks && all->blocked == ADMISSION_BLOCKED_MAX) {
		LIST_REMOVE(admission, link);
		queue->count--;
		ret = -EAGAIN;
	} else {
		all->blocked += blocks;
	}
	pthread_mutex_unlock(&admission->router->lock);
	return ret;
}

static void admission_free(struct admission *admission)
{
	struct admission_queue *queue = admission->queue;
	struct admission *next;

	pthread_mutex_lock(&admission->router->lock);
	keel_assert(queue->used >= admission->bytes);
	queue->used -= admission->bytes;
	while ((next = queue_first(queue)) && admission_fits(next)) {
		queue_admit(queue, next);
		if (next->submit.call.box) {
			keel_post_send(next->submit.call.box, &next->post);
		} else {
			admission->router->admission.blocked--;
			keel_completion_end(&next->turn, 0);
		}
	}
	pthread_mutex_unlock(&admission->router->lock);
	free(admission);
}

/* Starts a command that has waited, unless it has lost its purpose meanwhile. Returns as start() of a backend. */
static int admission_resume(struct admission *admission)
{
	struct router *router = admission->router;
	struct mail_call *call = &admission->submit.call;

	if (router->stopped || router->halted || admission->abandoned)
		return -ECANCELED;
	if (call->box == router->host->box && router->draining)
		return -ECANCELED;
	if (mail_now() + DEADLINE_MARGIN_MS > call->deadline)
		return -EAGAIN;
	if (!router_replica_serves(router, admission->replica, call->bucket))
		return -EREMOTE;
	return router_replica_start(admission->replica, call);
}

static void admission_end(struct admission *admission, int error)
{
	struct mail_call *outer = admission->outer;

	admission_free(admission);
	mail_call_end_here(outer, error);
}

static void admission_returned(struct mail_call *call)
{
	admission_end(KEEL_CONTAINER_OF(call, struct admission, submit.call), call->error);
}

static void admission_woken(struct keel_post *post)
{
	struct admission *admission = KEEL_CONTAINER_OF(post, struct admission, post);
	const int ret = admission_resume(admission);

	if (ret != MAIL_STARTED)
		admission_end(admission, ret);
}

static int admission_wait(struct admission *admission)
{
	keel_worker_wait_begin();
	keel_completion_wait(&admission->turn);
	keel_worker_wait_end();
	return admission_resume(admission);
}

static struct admission *admission_new(struct router *router, struct mail_replica *replica, struct mail_submit *request)
{
	const uint64_t limit = router->spools.total_memory, medium_budget = limit / MEDIUM_SHARE;
	const bool medium = request->body->size <= limit / MEDIUM_SIZE_SHARE;
	struct admission *admission = malloc(sizeof(*admission));

	if (!admission)
		return NULL;
	*admission = (struct admission){ .submit = *request,
					 .outer = &request->call,
					 .router = router,
					 .replica = replica,
					 .queue = medium ? &router->admission.medium : &router->admission.large,
					 .bytes = COPIES * request->body->size,
					 .budget = medium ? medium_budget : limit - medium_budget,
					 .post.run = admission_woken };
	admission->submit.call.done = admission_returned;
	keel_completion_init(&admission->turn);
	return admission;
}

static int admission_refuse(void)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 60 };

	keel_log_limited(&limit, KEEL_LOG_WARNING, "too many large messages wait for store.total_memory", "waiting",
			 KEEL_N(ADMISSION_BLOCKED_MAX), NULL);
	return -EAGAIN;
}

int router_admission_start(struct router *router, struct mail_replica *replica, struct mail_call *call)
{
	struct mail_submit *request = KEEL_CONTAINER_OF(call, struct mail_submit, call);
	struct admission *admission;
	int ret;

	if (call->op != MAIL_OP_SUBMIT || call->nowait || !mail_body_may_wait(request->body))
		return router_replica_start(replica, call);
	admission = admission_new(router, replica, request);
	if (!admission)
		return -ENOMEM;
	ret = admission_enter(admission);
	if (ret == -EAGAIN) {
		free(admission);
		return admission_refuse();
	}
	if (!ret)
		ret = router_replica_start(replica, &admission->submit.call);
	else if (mail_call_blocks(call))
		ret = admission_wait(admission);
	else
		ret = MAIL_STARTED;
	if (ret != MAIL_STARTED)
		admission_free(admission);
	return ret;
}

static void queue_abandon(struct admission_queue *queue, const struct mail_call *call)
{
	for (struct admission *at = LIST_FIRST(&queue->waiting); at; at = LIST_NEXT(at, link))
		at->abandoned |= at->outer == call;
}

void router_admission_abandon(struct router *router, const struct mail_call *call)
{
	if (call->op != MAIL_OP_SUBMIT)
		return;
	pthread_mutex_lock(&router->lock);
	queue_abandon(&router->admission.medium, call);
	queue_abandon(&router->admission.large, call);
	pthread_mutex_unlock(&router->lock);
}
