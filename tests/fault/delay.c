// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Makes the local mail backend answer like a remote one; linked into porcupined-delayed with --wrap. Every call that
 * may wait ends later, on another thread, after a random delay of up to MAIL_DELAY_US (default 1000) microseconds.
 *
 * While the file that MAIL_FAULTS names contains a word of op_names, calls of that kind end as unknown: a submit after
 * it has taken effect, the others without effect. The word "nowait" refuses usage calls that cannot wait. The word
 * "pause" withholds the reply to the next listing of properties, and prints "reply paused".
 */
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>
#include <time.h>

#include "porcupined/mail/backend.h"
#include "porcupined/store/local/local.h"

int __real_mail_local_new(struct store *store, struct keel_worker_pool *workers, struct mail **out);
int __wrap_mail_local_new(struct store *store, struct keel_worker_pool *workers, struct mail **out);
void __real_mail_call_end(struct mail_call *call, int error);
void __wrap_mail_call_end(struct mail_call *call, int error);
void __real_mail_call_end_here(struct mail_call *call, int error);
void __wrap_mail_call_end_here(struct mail_call *call, int error);

#define NS_PER_SECOND 1000000000u
#define PAUSE_POLL_NS 10000000u

struct reply {
	TAILQ_ENTRY(reply) link;
	struct mail_call *call;
	int error;
	uint64_t due; /* monotonic nanoseconds */
};

static const char *const op_names[] = {
	[MAIL_OP_RESOLVE] = "resolve", [MAIL_OP_ACCOUNT] = "account", [MAIL_OP_USAGE] = "usage",
	[MAIL_OP_SUBMIT] = "submit",   [MAIL_OP_LIST] = "list",       [MAIL_OP_READ_OPEN] = "open",
	[MAIL_OP_READ_NEXT] = "next",  [MAIL_OP_WATCH] = "watch",     [MAIL_OP_LOCK] = "lock",
	[MAIL_OP_SYNC] = "sync",
};

static struct {
	const struct mail_backend *inner;
	struct mail_backend outer;
	const char *faults;
	uint64_t max_us;
	pthread_t thread;
	pthread_mutex_t lock; /* protects the rest */
	pthread_cond_t wake;
	TAILQ_HEAD(, reply) replies; /* soonest first */
	struct reply *paused;        /* one of them */
	unsigned seed;
	bool stopped;
} delay = { .lock = PTHREAD_MUTEX_INITIALIZER, .wake = PTHREAD_COND_INITIALIZER, .seed = 1 };

static uint64_t clock_ns(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (uint64_t)now.tv_sec * NS_PER_SECOND + (uint64_t)now.tv_nsec;
}

static bool fault_is_on(const char *word)
{
	FILE *file = delay.faults ? fopen(delay.faults, "re") : NULL;
	char line[128];
	bool on;

	if (!file)
		return false;
	on = fgets(line, sizeof(line), file) && strstr(line, word);
	fclose(file);
	return on;
}

static void reply_insert(struct reply *reply)
{
	struct reply *later = TAILQ_FIRST(&delay.replies);

	while (later && later->due <= reply->due)
		later = TAILQ_NEXT(later, link);
	if (later)
		TAILQ_INSERT_BEFORE(later, reply, link);
	else
		TAILQ_INSERT_TAIL(&delay.replies, reply, link);
}

static bool call_lists_properties(const struct mail_call *call)
{
	const struct mail_list *list = (const void *)call;

	return call->op == MAIL_OP_LIST && list->kind == MAIL_LIST_PROPERTIES;
}

/* Returns false after mail_stop(), from when replies are no longer delayed. */
static bool reply_queue(struct mail_call *call, int error)
{
	struct reply *reply = malloc(sizeof(*reply));

	if (!reply)
		abort();
	if (call->op == MAIL_OP_SUBMIT && fault_is_on(op_names[call->op]))
		error = -ETIMEDOUT;
	pthread_mutex_lock(&delay.lock);
	if (delay.stopped) {
		pthread_mutex_unlock(&delay.lock);
		free(reply);
		return false;
	}
	*reply = (struct reply){ .call = call, .error = error };
	reply->due = clock_ns() + (uint64_t)rand_r(&delay.seed) % (delay.max_us + 1) * 1000;
	if (!delay.paused && call_lists_properties(call) && fault_is_on("pause")) {
		delay.paused = reply;
		fputs("reply paused\n", stderr);
	}
	reply_insert(reply);
	pthread_cond_signal(&delay.wake);
	pthread_mutex_unlock(&delay.lock);
	return true;
}

static void *delay_run(void *arg)
{
	pthread_mutex_lock(&delay.lock);
	while (!delay.stopped || !TAILQ_EMPTY(&delay.replies)) {
		struct reply *reply = TAILQ_FIRST(&delay.replies);

		if (!reply) {
			pthread_cond_wait(&delay.wake, &delay.lock);
		} else if (!delay.stopped && reply->due > clock_ns()) {
			const struct timespec due = { reply->due / NS_PER_SECOND, reply->due % NS_PER_SECOND };

			pthread_cond_clockwait(&delay.wake, &delay.lock, CLOCK_MONOTONIC, &due);
		} else if (!delay.stopped && reply == delay.paused && fault_is_on("pause")) {
			TAILQ_REMOVE(&delay.replies, reply, link);
			reply->due = clock_ns() + PAUSE_POLL_NS;
			reply_insert(reply);
		} else {
			if (reply == delay.paused)
				delay.paused = NULL;
			TAILQ_REMOVE(&delay.replies, reply, link);
			__real_mail_call_end(reply->call, reply->error);
			free(reply);
		}
	}
	pthread_mutex_unlock(&delay.lock);
	return NULL;
}

void __wrap_mail_call_end(struct mail_call *call, int error)
{
	if (!reply_queue(call, error))
		__real_mail_call_end(call, error);
}

void __wrap_mail_call_end_here(struct mail_call *call, int error)
{
	if (!reply_queue(call, error))
		__real_mail_call_end_here(call, error);
}

/* A remote backend has no message's text at hand, but the keywords of a watched mailbox always. */
static bool nowait_is_refused(const struct mail_call *call)
{
	const struct mail_list *list = (const void *)call;

	if (call->op == MAIL_OP_USAGE)
		return fault_is_on("nowait");
	if (call->op == MAIL_OP_LIST && list->kind != MAIL_LIST_KEYWORDS && list->kind != MAIL_LIST_EXTRAS)
		return fault_is_on(op_names[call->op]);
	return call->op == MAIL_OP_READ_OPEN || call->op == MAIL_OP_READ_NEXT;
}

static int delay_start(struct mail *mail, struct mail_call *call)
{
	int ret;

	if (call->nowait)
		return nowait_is_refused(call) ? -EAGAIN : delay.inner->start(mail, call);
	ret = call->op != MAIL_OP_SUBMIT && fault_is_on(op_names[call->op]) ? -ETIMEDOUT
									    : delay.inner->start(mail, call);
	return ret == MAIL_STARTED || reply_queue(call, ret) ? MAIL_STARTED : ret;
}

static void delay_stop(struct mail *mail)
{
	delay.inner->stop(mail);
	pthread_mutex_lock(&delay.lock);
	delay.stopped = true;
	pthread_cond_signal(&delay.wake);
	pthread_mutex_unlock(&delay.lock);
	pthread_join(delay.thread, NULL);
}

int __wrap_mail_local_new(struct store *store, struct keel_worker_pool *workers, struct mail **out)
{
	const char *max_us = getenv("MAIL_DELAY_US");
	const int ret = __real_mail_local_new(store, workers, out);

	if (ret)
		return ret;
	delay.faults = getenv("MAIL_FAULTS");
	delay.max_us = max_us ? strtoull(max_us, NULL, 10) : 1000;
	TAILQ_INIT(&delay.replies);
	delay.inner = (*out)->backend;
	delay.outer = *delay.inner;
	delay.outer.start = delay_start;
	delay.outer.stop = delay_stop;
	(*out)->backend = &delay.outer;
	if (pthread_create(&delay.thread, NULL, delay_run, NULL))
		abort();
	return 0;
}
