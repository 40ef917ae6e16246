// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Hands the entries with a job to threads of their own, and records the results. A job can be repeated, so it needs no
 * claim, and a shutdown does not wait for it.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/front/delivery/envelope.h"
#include "porcupined/front/delivery/job.h"
#include "porcupined/front/delivery/list/list.h"
#include "porcupined/front/outbound/dispatch.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

struct running_job {
	struct keel_worker_job work;
	struct outbound *outbound;
	struct item *item; /* busy; only its constant members are the worker's */
	struct rules *rules;
	struct job job;
	int error;
};

static int job_perform(struct job *job)
{
	switch (queue_flags_job(job->message.flags)) {
	case QUEUE_JOB_ROUTE:
		return job_route(job);
	case QUEUE_JOB_ONCE:
		return job_once(job);
	case QUEUE_JOB_LIST:
		return list_job_run(job);
	default:
		return -ENOSYS;
	}
}

static void job_work(struct keel_worker_job *work)
{
	struct running_job *running = KEEL_CONTAINER_OF(work, struct running_job, work);
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer sender = { 0 }, recipient = { 0 };

	running->error = -ENOMEM;
	if (envelope_address_unquote(&sender, running->item->sender) ||
	    envelope_address_unquote(&recipient, running->item->recipient))
		return;
	running->job.sender = (const char *)sender.data;
	running->job.recipient = (const char *)recipient.data;
	running->error = job_perform(&running->job);
}

static void job_settle(struct outbound *o, struct item *item, const struct job *job, int error)
{
	struct smtp_outcome outcome = { .fate = job->status ? SMTP_FATE_REFUSED : SMTP_FATE_LATER };

	snprintf(outcome.status, sizeof(outcome.status), "%s", job->status ? job->status : "4.3.0");
	if (job->status)
		snprintf(outcome.text, sizeof(outcome.text), "%s", job->cause);
	else
		snprintf(outcome.text, sizeof(outcome.text), "local delivery failed: %s", strerror(-error));
	settle(o, &item, &outcome, 1, "");
}

static void job_done(struct keel_worker_job *work)
{
	KEEL_AUTO_FREE struct running_job *running = KEEL_CONTAINER_OF(work, struct running_job, work);
	struct outbound *o = running->outbound;
	struct item *item = running->item;

	rules_put(&running->rules);
	item->to->relays--;
	o->list_jobs_n -= queue_flags_job(running->job.message.flags) == QUEUE_JOB_LIST;
	if (!running->error)
		settle_gone(o, item);
	else if (running->error == -ECANCELED || o->halted)
		dispatch_release(item, dispatch_now() + 1);
	else
		job_settle(o, item, &running->job, running->error);
	/* The next job need not wait for a timer. */
	event_active(o->soon, EV_TIMEOUT, 0);
}

void job_start(struct outbound *o, struct item *item)
{
	struct running_job *running = malloc(sizeof(*running));

	/* Most nodes never have a job, and need no threads for one. */
	if (!running ||
	    (!o->workers &&
	     keel_worker_pool_new_named("queue-job", DISPATCH_JOBS_MAX + DISPATCH_LIST_JOBS_MAX, &o->workers))) {
		free(running);
		dispatch_release(item, dispatch_now() + 1);
		return;
	}
	*running = (struct running_job){
		.work = { .run = job_work, .done = job_done, .back = o->box },
		.outbound = o,
		.item = item,
		.rules = rules_get(o->rules),
		.job = { o->node, o->rules, &item->queue->account, item->message, .entry = item->entry },
	};
	item->to->relays++;
	o->list_jobs_n += queue_flags_job(item->message.flags) == QUEUE_JOB_LIST;
	keel_worker_submit(o->workers, KEEL_WORKER_QUICK, &running->work);
}
