// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/key_job.h"

#include "porcupined/admin/admin.h"
#include "porcupined/jobs/jobs.h"
#include "porcupined/keys/keyring.h"
#include "porcupined/queue/outbound.h"
#include "tools/lib/keel/cleanup.h"

static _Atomic bool is_stale; /* on a lone node, whose keys change only through its own verbs */

int key_job_notify(struct node *node)
{
	const int ret = keyring_refresh(node->keyring);

	if (ret)
		is_stale = true;
	return ret;
}

int key_job_init(struct node *node)
{
	const int ret = keyring_new(node->mail, node->member ? node->settings->store_path : NULL, &node->keyring);

	if (!ret && !node->member)
		key_job_notify(node);
	return ret;
}

static enum job_outcome copy_step(struct job_step *step)
{
	const bool was_stale = atomic_exchange(&is_stale, false);
	int ret;

	if (!step->node->member && !was_stale)
		return JOB_IDLE;
	ret = key_job_notify(step->node);
	return ret ? job_fail(step, "cannot read the DKIM keys: %s", strerror(-ret)) : JOB_DONE;
}

const struct job_type key_copy_job = { .name = "dkim-copy",
				       .summary = "Keeps this node's copy of the DKIM keys current.",
				       .interval_ms = DKIM_REFRESH_MS,
				       .step = copy_step };

/* A failure needs no report: the key stays pending, and `domain dkim` shows why. */
static void domain_activate(struct node *node, const char *domain)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const struct admin_queue queue = outbound_admin(node->outbound);
	json_t *request = json_pack("{s:s, s:b}", "domain", domain, "activate", true), *result = NULL;

	admin_find("domain.dkim")->run(&(struct admin){ .mail = node->mail, .queue = &queue }, request, &result, &error);
	key_job_notify(node);
	json_decref(request);
	json_decref(result);
}

static enum job_outcome activation_step(struct job_step *step)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer domains = { 0 };
	struct node *node = step->node;
	uint64_t done = 0;

	keyring_pending(node->keyring, &domains);
	if (domains.failed)
		return job_fail(step, "cannot list the pending keys: %s", strerror(-domains.failed));
	if (!domains.len || !mail_owns_queue(node->mail))
		return JOB_IDLE;
	for (size_t at = 0; at < domains.len && !scheduler_is_cancelled(node->scheduler);
	     at += strlen((char *)domains.data + at) + 1) {
		domain_activate(node, (char *)domains.data + at);
		job_progress(step, ++done, 0);
	}
	return JOB_DONE;
}

static uint64_t activation_interval_ms(const struct rules *rules)
{
	return rules->queue.retry_first * 1000;
}

const struct job_type key_activation_job = { .name = "dkim-activation",
					     .summary = "Activates pending DKIM keys once DNS has their records.",
					     .unit = "domains",
					     .interval_get = activation_interval_ms,
					     .delay_ms = UINT64_MAX,
					     .step = activation_step };
