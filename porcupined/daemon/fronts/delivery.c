// SPDX-License-Identifier: GPL-2.0-or-later
/* The steps of a delivery whose result a front gets in place of a secret or of other accounts' records. */
#include <errno.h>
#include <string.h>

#include "porcupined/daemon/fronts/calls.h"
#include "porcupined/front/delivery/author.h"
#include "porcupined/front/inbound/hold_notice.h"
#include "porcupined/mail/srs_sender.h"
#include "porcupined/node/signing_state.h"

#define ID_LETTERS "0123456789abcdefghijklmnopqrstuvwxyz"
#define TEXT_MAX 1024 /* above any address */

static struct front_job_call *state_of(struct front_call *call)
{
	return KEEL_CONTAINER_OF(call, struct front_job_call, call);
}

static void job_done(struct keel_worker_job *job)
{
	struct front_job_call *state = KEEL_CONTAINER_OF(job, struct front_job_call, job);

	rules_put(&state->rules);
	front_call_end(&state->call, state->result);
}

static int64_t job_start(struct front_call *call, void (*run)(struct keel_worker_job *job))
{
	const struct fronts *fronts = call->front->fronts;
	struct front_job_call *state = state_of(call);

	if (!front_call_parsed(call))
		return -EPROTO;
	state->job = (struct keel_worker_job){ .run = run, .done = job_done, .back = fronts->box };
	state->rules = rules_get(fronts->rules);
	keel_worker_submit(fronts->node->script_workers, KEEL_WORKER_QUICK, &state->job);
	return FRONT_PENDING;
}

/* Returns false for texts that a script can make, and that are no address. */
static bool texts_code(struct front_call *call)
{
	const char **texts = state_of(call)->texts;

	codec_text(&call->in, &texts[0]);
	codec_text(&call->in, &texts[1]);
	return strlen(texts[0]) < TEXT_MAX && strlen(texts[1]) < TEXT_MAX;
}

static void author_run(struct keel_worker_job *job)
{
	struct front_job_call *state = KEEL_CONTAINER_OF(job, struct front_job_call, job);

	state->result = author_verify(state->call.front->fronts->node->mail, state->rules, &state->account,
				      state->texts[0], state->texts[1]);
}

FRONT_HANDLER(author)
{
	codec_account(&call->in, &state_of(call)->account);
	codec_require(&call->in, strchr(state_of(call)->account.address, '@'));
	return texts_code(call) ? job_start(call, author_run) : 0;
}

static void srs_sender_run(struct keel_worker_job *job)
{
	struct front_job_call *state = KEEL_CONTAINER_OF(job, struct front_job_call, job);

	state->result = srs_sender_rewrite(state->call.front->fronts->node->mail, state->texts[0], state->texts[1],
					   &state->call.reply);
}

FRONT_HANDLER(srs_sender)
{
	return texts_code(call) ? job_start(call, srs_sender_run) : -EINVAL;
}

static void keys_await_run(struct keel_worker_job *job)
{
	keyring_await(KEEL_CONTAINER_OF(job, struct front_job_call, job)->call.front->fronts->node->keyring);
}

FRONT_HANDLER(keys_await)
{
	return job_start(call, keys_await_run);
}

FRONT_HANDLER(may_sign)
{
	const char *domain = NULL;

	codec_optional_text(&call->in, &domain);
	return front_call_parsed(call) && keyring_may_sign(call->front->fronts->node->keyring, domain);
}

FRONT_HANDLER(notice)
{
	const struct fronts *fronts = call->front->fronts;
	const char *id = NULL;
	bool is_held = false;

	codec_text(&call->in, &id);
	/* The postmaster pastes it into a shell. */
	codec_require(&call->in, !id[strspn(id, ID_LETTERS)]);
	codec_bool(&call->in, &is_held);
	if (front_call_parsed(call))
		hold_notice_start(fronts->node, fronts->box, fronts->rules, id, NULL, is_held);
	return 0;
}
