// SPDX-License-Identifier: GPL-2.0-or-later
/* The reporter checks whether the accounts that have turned senders away are still full. */
#include <errno.h>
#include <pthread.h>
#include <stdio.h>

#include "porcupined/admin/verb.h"
#include "porcupined/jobs/problem/problem_watch.h"
#include "porcupined/node/problem/full.h"
#include "tools/lib/keel/cleanup.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static json_t *full_accounts; /* as keys */

/* Returns 1 if the account would refuse a message of that size, 0 or -errno. */
static int account_refuses(const struct job_step *step, const char *account, uint64_t size)
{
	struct mail_resolve resolve = { .check_quota = true,
					.size = size,
					.default_quota = step->rules->settings.quota };

	snprintf(resolve.address, sizeof(resolve.address), "%s", account);
	if (mail_resolve(step->node->mail, &resolve) != MAIL_DONE)
		return resolve.call.error;
	return resolve.full;
}

/* A listed account stays a candidate, because a restart loses the refusals but frees no space. */
static json_t *candidates_find(json_t *refusals)
{
	KEEL_CLEANUP(problem_list_exit) struct problem_list list = { 0 };
	json_t *candidates = json_object(), *row;
	const char *account;

	problem_watch_get(&list);
	problem_set_foreach(&list.problems, problem)
		if (problem->kind == PROBLEM_MAILBOX_FULL && !problem->ended && strchr(problem->subject, '@'))
			json_object_set_new(candidates, problem->subject, json_true());
	json_object_foreach(refusals, account, row)
		if (full_account_senders(row) >= FULL_SENDERS_MIN)
			json_object_set_new(candidates, account, json_true());
	return candidates;
}

int problem_quotas_recheck(const struct job_step *step)
{
	json_auto_t *refusals = problem_watch_full_table_get(), *accounts = candidates_find(refusals);
	const char *account;
	json_t *value;
	void *next;

	json_object_foreach_safe(accounts, next, account, value) {
		const uint64_t size = full_account_smallest_size(json_object_get(refusals, account), ADMIN_FULL_MARGIN);
		const int ret = scheduler_is_cancelled(step->node->scheduler) ? -ECANCELED
									      : account_refuses(step, account, size);

		if (ret < 0)
			return ret;
		if (!ret)
			json_object_del(accounts, account);
	}
	pthread_mutex_lock(&lock);
	json_decref(full_accounts);
	full_accounts = keel_take(accounts);
	pthread_mutex_unlock(&lock);
	return 0;
}

void problem_quotas_forget(void)
{
	pthread_mutex_lock(&lock);
	json_decref(keel_take(full_accounts));
	pthread_mutex_unlock(&lock);
}

void problem_quotas_examine(struct problem_set *findings, const struct problem_rules *rules)
{
	const char *account;
	json_t *value;

	pthread_mutex_lock(&lock);
	json_object_foreach(full_accounts, account, value)
		if (!problem_rules_ignore(rules, PROBLEM_MAILBOX_FULL, account))
			problem_note(findings, PROBLEM_MAILBOX_FULL, account, "",
				     "its quota has deferred the mail of at least %d senders", FULL_SENDERS_MIN);
	pthread_mutex_unlock(&lock);
}
