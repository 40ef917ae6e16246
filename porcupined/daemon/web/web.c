// SPDX-License-Identifier: GPL-2.0-or-later
/* The life of the web fronts' supervisors. They outlast a restart of the services, and so do the clients' connections. */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "porcupined/daemon/web/state.h"
#include "tools/lib/keel/cleanup.h"

#define THREADS 4
#define JOIN_STEP_US 1000
#define LAST_ANSWERS_MS 1000

bool web_is_serving(const struct node *node)
{
	return !node->stopping && !node->broken;
}

/* ---- jobs ---- */

static void job_run(struct keel_worker_job *job)
{
	struct web_job_call *call = KEEL_CONTAINER_OF(job, struct web_job_call, job);

	if (call->web->is_cancelled)
		return;
	/* A spare thread takes this one's place, so that a shard that hangs blocks no other visitor. */
	keel_worker_wait_begin();
	call->run(call);
	keel_worker_wait_end();
}

static void job_done(struct keel_worker_job *job)
{
	struct web_job_call *call = KEEL_CONTAINER_OF(job, struct web_job_call, job);

	call->web->jobs--;
	call->finish(call);
}

void web_job_start(struct web_job_call *call, uint64_t client)
{
	const struct node *node = call->call.front->fronts->node;
	struct web *web = node->web;
	struct keel_worker_pool **pool = &web->pools[call->call.front->fronts->kind - LINK_WEB];

	keel_assert(web_is_serving(node));
	if (!*pool && keel_worker_pool_new_named(call->call.front->fronts->name, THREADS, pool)) {
		call->finish(call);
		return;
	}
	call->web = web;
	call->job = (struct keel_worker_job){ .run = job_run, .done = job_done, .back = node->box, .owner = client };
	web->jobs++;
	keel_worker_submit(*pool, KEEL_WORKER_QUICK, &call->job);
}

int web_challenge_listen(struct node *node, int fd)
{
	return fronts_listener_watch(fronts_find(node, LINK_WEB), web_challenge_set(node, fd));
}

void web_cancel(struct node *node)
{
	if (!node->web)
		return;
	node->web->is_cancelled = true;
	if (node->web->provider)
		oauth_provider_stop(node->web->provider);
}

void web_join(struct node *node)
{
	struct web *web = node->web;

	if (!web)
		return;
	/* Logins wait for the first loop, whose thread has ended. */
	while (web->jobs) {
		usleep(JOIN_STEP_US);
		keel_post_box_run(node->loops[0]->box);
		keel_post_box_run(node->box);
	}
	oauth_provider_free(&web->provider);
	web->is_cancelled = false;
}

/* ---- life ---- */

static void sampling_tick(evutil_socket_t fd, short what, void *sampler)
{
	sampler_tick(sampler);
}

static int sampling_start(struct web *web, struct event_base *base)
{
	web->sampling = event_new(base, -1, EV_PERSIST, sampling_tick, &web->sampler);
	if (!web->sampling || event_add(web->sampling, &(struct timeval){ .tv_sec = 1 }))
		return -ENOMEM;
	sampler_tick(&web->sampler);
	return 0;
}

int web_start(struct node *node)
{
	struct web *web = node->web = calloc(1, sizeof(*web));
	bool has_failed = false;

	if (!web)
		return -ENOMEM;
	keel_web_secret_generate(web->secret);
	for (enum link_front kind = LINK_WEB; kind < LINK_FRONTS; kind++)
		has_failed |= fronts_init(fronts_find(node, kind), node, kind, NULL) != 0;
	if (has_failed)
		return -ENOMEM;
	for (size_t i = 0; i < KEEL_COUNT(web->fronts); i++)
		fronts_accept_update(&web->fronts[i]);
	return node->has_console ? sampling_start(web, node->base) : 0;
}

/* Such as the answer to the command "stop". */
static void answers_await(struct fronts *fronts)
{
	fronts->is_draining = true;
	if (!fronts->pid)
		return;
	front_send(fronts->front, LINK_DRAIN, &(struct keel_buffer){ 0 }, -1);
	front_channel_finish(fronts->front, LAST_ANSWERS_MS);
}

void web_stop(struct node *node)
{
	for (size_t i = 0; node->web && i < KEEL_COUNT(node->web->fronts); i++) {
		answers_await(&node->web->fronts[i]);
		fronts_stop(&node->web->fronts[i]);
	}
}

void web_free(struct node *node)
{
	struct web *web = node->web;

	if (!web)
		return;
	for (size_t i = 0; i < KEEL_COUNT(web->fronts); i++) {
		keel_worker_pool_free(&web->pools[i]);
		fronts_exit(&web->fronts[i]);
	}
	if (web->sampling)
		event_free(web->sampling);
	free(keel_take(node->web));
}
