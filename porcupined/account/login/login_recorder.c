// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/login/login_recorder.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "porcupined/account/login_history.h"
#include "porcupined/account/login/user.h"
#include "porcupined/mail/property.h"
#include "porcupined/node/node.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

#define THREADS 4
#define WAITING_MAX 4096
#define TIMEOUT_MS 20000 /* outlasts an election */
#define MARKS (1u << 16)
#define MARK_SECONDS 600

struct recording {
	struct keel_worker_job job;
	struct mail *mail;
	struct store_account account;
	struct login_record record;
	uint64_t mark;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* for workers, against the stop */
static struct keel_worker_pool *_Atomic workers;
static _Atomic bool is_enabled;
static struct node *recorder_node;
/* Hashes of the logins of the last minutes, so that a client which polls costs no call. */
static _Atomic uint64_t marks[MARKS];

static int history_change(struct property_draft *draft, void *record)
{
	struct login_history history = { 0 };

	if (draft->value.len)
		login_history_parse(&history, (const char *)draft->value.data, draft->value.len, (uint64_t)time(NULL));
	draft->is_unchanged = !login_history_add(&history, record);
	draft->expires = history.rows[0].time + LOGIN_HISTORY_SECONDS;
	keel_buffer_clear(&draft->value);
	return login_history_format(&history, &draft->value) ? -ENOMEM : 0;
}

/* The client's next login tries again. */
static void recording_fail(const struct recording *recording, const char *why)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 60 };

	marks[recording->mark % MARKS] = 0;
	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot add a login to the account's history", "user",
			 recording->account.address, "why", why, NULL);
}

static void recording_run(struct keel_worker_job *job)
{
	struct recording *recording = KEEL_CONTAINER_OF(job, struct recording, job);
	const struct properties own = { .mail = recording->mail,
					.account = &recording->account,
					.timeout_ms = TIMEOUT_MS };
	const int ret = property_change(own, LOGIN_HISTORY_KEY, history_change, &recording->record);

	/* -ENOENT: the account has been removed meanwhile. */
	if (ret && ret != -ENOENT)
		recording_fail(recording, strerror(-ret));
}

static void recording_free(struct keel_worker_job *job)
{
	free(KEEL_CONTAINER_OF(job, struct recording, job));
}

/* Requires the lock. */
static void recording_submit(const struct recording *recording)
{
	struct recording *copy = NULL;

	if (keel_worker_waiting(workers, KEEL_WORKER_QUICK) < WAITING_MAX)
		copy = malloc(sizeof(*copy));
	if (!copy) {
		recording_fail(recording, "too many logins wait for the store");
		return;
	}
	*copy = *recording;
	copy->mail = recorder_node->mail;
	copy->job =
		(struct keel_worker_job){ .run = recording_run, .done = recording_free, .back = recorder_node->box };
	copy->job.owner = user_owner(&copy->account);
	keel_worker_submit(workers, KEEL_WORKER_QUICK, &copy->job);
}

void login_recorder_note(const struct store_account *account, const char *protocol, const char *client,
			 const char *method)
{
	struct login_record record = { .time = (uint64_t)time(NULL) };
	char text[sizeof(record)];
	uint64_t mark;

	if (!is_enabled)
		return;
	snprintf(record.protocol, sizeof(record.protocol), "%s", protocol);
	snprintf(record.client, sizeof(record.client), "%s", *client ? client : "local");
	snprintf(record.method, sizeof(record.method), "%s", method);
	snprintf(text, sizeof(text), "%s %s %s", record.protocol, record.client, record.method);
	/* The period ends at another time for each bucket. */
	mark = user_key(text, user_owner(account) + (record.time + account->bucket) / MARK_SECONDS);
	if (atomic_exchange(&marks[mark % MARKS], mark) == mark)
		return;
	pthread_mutex_lock(&lock);
	if (workers)
		recording_submit(&(struct recording){ .account = *account, .record = record, .mark = mark });
	pthread_mutex_unlock(&lock);
}

int login_recorder_start(struct node *node)
{
	struct keel_worker_pool *pool;
	int ret;

	is_enabled = node->settings->login_history;
	ret = keel_worker_pool_new_named("logins", THREADS, &pool);
	if (ret)
		return ret;
	recorder_node = node;
	workers = pool;
	return 0;
}

void login_recorder_enable(bool enable)
{
	is_enabled = enable;
}

void login_recorder_stop(void)
{
	struct keel_worker_pool *pool;

	pthread_mutex_lock(&lock);
	pool = atomic_exchange(&workers, NULL);
	pthread_mutex_unlock(&lock);
	keel_worker_pool_free(&pool);
}
