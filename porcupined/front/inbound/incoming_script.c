// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/inbound/incoming_script.h"

#include <errno.h>
#include <stdlib.h>

#include "porcupined/front/inbound/incoming.h"
#include "porcupined/front/net/clients.h"
#include "porcupined/front/net/served.h"
#include "porcupined/mail/value/owner.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

static int body_read(const void *body, uint64_t offset, void *out, size_t n)
{
	return mail_body_read(body, offset, out, n);
}

static void scripts_end(struct incoming_scripts *scripts)
{
	static struct keel_log_limit limit = { .burst = 10, .interval = 60 };

	if (!scripts->error)
		return;
	scripts->in->refusal = SMTP_REASON_SIEVE_LATER;
	keel_log_limited(&limit, KEEL_LOG_ERROR, "cannot run a recipient's script", "id", scripts->in->id, "why",
			 strerror(-scripts->error), NULL);
}

static void scripts_done(struct keel_worker_job *job)
{
	struct incoming_scripts *scripts = KEEL_CONTAINER_OF(job, struct incoming_scripts, job);

	scripts_end(scripts);
	incoming_resume(scripts->in);
}

/* The account whose script could not run on the loop. */
static uint64_t scripts_owner(const struct incoming_scripts *scripts)
{
	size_t n;
	const struct envelope_target *rows = envelope_targets(scripts->filter.envelope, &n);

	if (scripts->filter.next >= n)
		return 0;
	return user_owner(&(struct store_account){ .id = rows[scripts->filter.next].account });
}

/* Returns false if the node is stopping. */
static bool scripts_submit(struct incoming_scripts *scripts, void (*run)(struct keel_worker_job *job))
{
	const struct loop *loop = scripts->in->c->loop;

	if (!loop->node->script_workers)
		return false;
	scripts->job = (struct keel_worker_job){ .run = run, .done = scripts_done, .back = loop->box };
	scripts->job.owner = scripts_owner(scripts);
	keel_worker_submit(loop->node->script_workers, KEEL_WORKER_QUICK, &scripts->job);
	return true;
}

static void scripts_work(struct keel_worker_job *job)
{
	struct incoming_scripts *scripts = KEEL_CONTAINER_OF(job, struct incoming_scripts, job);

	served_set(scripts->in->c->peer);
	scripts->error = filter_run(&scripts->filter, false);
}

bool incoming_scripts_run(struct incoming *in)
{
	struct incoming_scripts *scripts;

	/* The scripts of held mail run when it is released. */
	if (!filter_is_needed(in->c->rules, &in->envelope) || in->held)
		return false;
	in->scripts = scripts = malloc(sizeof(*scripts));
	if (!scripts) {
		in->refusal = SMTP_REASON_STORAGE;
		return false;
	}
	*scripts = (struct incoming_scripts){
		.in = in,
		.filter = { in->c->loop->node, in->c->rules, &in->envelope, &in->message, body_read, &in->body,
			    strcmp(in->c->kind->name, "lmtp") ? FILTER_ANSWERS_ALL : FILTER_ANSWERS_EACH,
			    in->accepted },
	};
	scripts->error = filter_run(&scripts->filter, true);
	if (scripts->error == FILTER_WOULD_BLOCK && scripts_submit(scripts, scripts_work))
		return true;
	scripts_end(scripts);
	return false;
}

static void keys_work(struct keel_worker_job *job)
{
	filter_remember(&KEEL_CONTAINER_OF(job, struct incoming_scripts, job)->filter);
}

bool incoming_scripts_remember(struct incoming *in)
{
	return in->scripts && in->scripts->filter.keys.len && scripts_submit(in->scripts, keys_work);
}

void incoming_scripts_free(struct incoming_scripts **scripts)
{
	struct incoming_scripts *taken = keel_take(*scripts);

	if (!taken)
		return;
	filter_exit(&taken->filter);
	free(taken);
}
