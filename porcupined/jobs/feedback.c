// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/feedback.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/queue.h>

#include "porcupined/filter/junk/label.h"
#include "porcupined/jobs/training.h"
#include "porcupined/message/use.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/node.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"

#define COMMAND_MAX 1000u /* messages of one command: one user's archive must not crowd out the others */
#define WAITING_BYTES_MAX (16u << 20)
#define REPLY_WAIT_MS 5000 /* of a move, for its correction */
#define GATHER_MS 100      /* after a step: a series of APPENDs wakes the job only once in this time */
#define ATTEMPTS_MAX 3
#define BACKLOG_MAX 100u /* commands; more are a migration, whose uploads must not delay the corrections */
#define IDLE_MS 3600000  /* a command wakes the job */

enum action { ACTION_COPY, ACTION_APPEND, ACTION_ANSWER, ACTION_REPLACE_FLAGS };

/* One command of a user. */
struct event {
	STAILQ_ENTRY(event) link;
	enum action action;
	struct store_account account;
	struct store_id mailbox;
	uint32_t uses, former_uses; /* of the mailbox, and of a copy's source */
	bool may_rescue;            /* the mailbox is INBOX, and Junk has had mail */
	bool trains, corrects;      /* by the settings at the time */
	size_t n;
	struct event_message {
		uint64_t lsn;
		uint32_t flags;
	} messages[];
};

static struct {
	pthread_mutex_t lock;
	pthread_cond_t has_advanced;
	STAILQ_HEAD(, event) waiting;
	size_t bytes;
	uint64_t added, ended; /* events */
	bool is_awake;         /* the job takes another step without being woken */
} feedback = { .lock = PTHREAD_MUTEX_INITIALIZER,
	       .has_advanced = PTHREAD_COND_INITIALIZER,
	       .waiting = STAILQ_HEAD_INITIALIZER(feedback.waiting) };

static void failure_report(const struct store_account *account, const char *why)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };

	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot learn from a user's command", "account", account->address,
			 "why", why, NULL);
}

/* ---- mailboxes ---- */

struct transfer_end {
	const struct store_id *id;
	char name[STORE_NAME_MAX];
	uint32_t uses; /* its own and its ancestors' */
};

struct transfer {
	struct transfer_end from, to;
	bool has_had_junk;
};

static int transfer_take_name(const struct store_mailbox *mailbox, void *arg)
{
	struct transfer *transfer = arg;

	if (!memcmp(&mailbox->id, transfer->from.id, sizeof(mailbox->id)))
		snprintf(transfer->from.name, sizeof(transfer->from.name), "%s", mailbox->name);
	if (!memcmp(&mailbox->id, transfer->to.id, sizeof(mailbox->id)))
		snprintf(transfer->to.name, sizeof(transfer->to.name), "%s", mailbox->name);
	return 0;
}

static bool name_is_within(const char *name, const char *ancestor)
{
	const size_t len = strlen(ancestor);

	return !strncmp(name, ancestor, len) && (!name[len] || name[len] == '/');
}

static int transfer_take_uses(const struct store_mailbox *mailbox, void *arg)
{
	const struct message_use_claim claim = { mailbox->name, mailbox->uses, mailbox->uses_lsn };
	struct transfer *transfer = arg;
	uint64_t score;

	if (!transfer->has_had_junk && mailbox->uidnext > 1)
		transfer->has_had_junk = message_use_score(&claim, &score) & MESSAGE_USE_JUNK;
	if (name_is_within(transfer->from.name, mailbox->name))
		transfer->from.uses |= message_use_score(&claim, &score);
	if (name_is_within(transfer->to.name, mailbox->name))
		transfer->to.uses |= message_use_score(&claim, &score);
	return 0;
}

static int transfer_list(struct mail *mail, const struct store_account *account, struct transfer *transfer,
			 int (*each)(const struct store_mailbox *mailbox, void *arg))
{
	struct mail_list list = { .call.synced = true,
				  .kind = MAIL_LIST_MAILBOXES,
				  .account = account,
				  .each_mailbox = each,
				  .arg = transfer };

	return mail_list(mail, &list) == MAIL_DONE ? 0 : list.call.error;
}

static int event_locate(struct event *event, struct mail *mail, const struct store_id *source)
{
	struct transfer transfer = { .from.id = source, .to.id = &event->mailbox };
	int ret = transfer_list(mail, &event->account, &transfer, transfer_take_name);

	if (!ret)
		ret = transfer_list(mail, &event->account, &transfer, transfer_take_uses);
	event->uses = transfer.to.uses;
	event->former_uses = transfer.from.uses;
	event->may_rescue = transfer.has_had_junk && !strcmp(transfer.to.name, "INBOX");
	return ret;
}

/* ---- decisions ---- */

static bool event_crosses_junk(const struct event *event)
{
	return (event->uses ^ event->former_uses) & MESSAGE_USE_JUNK;
}

static bool message_is_example(const struct event *event, uint32_t flags)
{
	const struct junk_evidence evidence = { .uses = event->uses,
						.is_answered = flags & STORE_ANSWERED,
						.is_deleted = flags & STORE_DELETED,
						.is_rescued = event->former_uses & MESSAGE_USE_JUNK };
	const enum junk_label label = junk_label(&evidence);

	/* Mail that was in Junk already says nothing new. */
	if (label == JUNK_LABEL_JUNK)
		return event->action == ACTION_APPEND || event_crosses_junk(event);
	return label == JUNK_LABEL_WANTED;
}

static bool backlog_is_long(void)
{
	uint64_t count;

	pthread_mutex_lock(&feedback.lock);
	count = feedback.added - feedback.ended;
	pthread_mutex_unlock(&feedback.lock);
	return count > BACKLOG_MAX;
}

static enum correction_kind event_correction(const struct event *event)
{
	if (event->uses & MESSAGE_USE_JUNK)
		return CORRECTION_BLOCK;
	if (event->action == ACTION_APPEND)
		return event->may_rescue && event->n == 1 && !backlog_is_long() ? CORRECTION_UPLOAD : CORRECTION_NONE;
	if (event_crosses_junk(event))
		return CORRECTION_RESCUE;
	if (event->action == ACTION_ANSWER)
		return CORRECTION_ANSWER;
	/* "Send and archive" moves a message before the job has read it. */
	if (event->n == 1 && event->messages->flags & STORE_ANSWERED)
		return CORRECTION_PAST_ANSWER;
	return CORRECTION_NONE;
}

static size_t event_select(const struct event *event, uint64_t lsns[COMMAND_MAX])
{
	size_t n = 0;

	for (size_t i = 0; i < event->n; i++)
		if (message_is_example(event, event->messages[i].flags))
			lsns[n++] = event->messages[i].lsn;
	return n;
}

/* ---- the job ---- */

static size_t event_size(size_t n)
{
	return sizeof(struct event) + n * sizeof(struct event_message);
}

static int event_apply(const struct node *node, const struct event *event)
{
	const enum correction_kind kind = event_correction(event);
	uint64_t lsns[COMMAND_MAX];
	const struct training_lesson lesson = { .account = &event->account,
						.mailbox = &event->mailbox,
						.lsns = lsns,
						.n = event_select(event, lsns),
						.is_junk = event->uses & MESSAGE_USE_JUNK,
						.is_correction = event_crosses_junk(event) };
	size_t n = lesson.n;
	int ret = -EAGAIN;

	if (lesson.n && event->trains)
		training_add(node, &lesson);
	if (!event->corrects || kind == CORRECTION_NONE)
		return 0;
	/* Only its header shows whether an upload is a rescue. */
	if (kind == CORRECTION_UPLOAD && !n)
		lsns[n++] = event->messages->lsn;
	/* A change of leader interrupts a correction, which is safe to repeat. */
	for (unsigned attempt = 0; attempt < ATTEMPTS_MAX && (ret == -EAGAIN || ret == -ETIMEDOUT); attempt++)
		ret = correction_apply(node->mail, &event->account, kind, &event->mailbox, lsns, n);
	return ret;
}

/* previous has been located, or is NULL. It spares a series of commands on one mailbox the listings. */
static int event_run(const struct node *node, struct event *event, const struct event *previous)
{
	const bool is_series = previous && account_is_same(&previous->account, &event->account) &&
			       !memcmp(&previous->mailbox, &event->mailbox, sizeof(event->mailbox));
	int ret = 0;

	if (event->action == ACTION_COPY)
		return event_apply(node, event);
	if (is_series) {
		event->uses = event->former_uses = previous->uses;
		event->may_rescue = previous->may_rescue;
	} else {
		ret = event_locate(event, node->mail, &event->mailbox);
	}
	if (ret)
		return ret;
	return event_apply(node, event);
}

static struct event *event_take(bool stays_awake)
{
	struct event *event;

	pthread_mutex_lock(&feedback.lock);
	event = STAILQ_FIRST(&feedback.waiting);
	feedback.is_awake = event || stays_awake;
	if (event) {
		STAILQ_REMOVE_HEAD(&feedback.waiting, link);
		feedback.bytes -= event_size(event->n);
	}
	pthread_mutex_unlock(&feedback.lock);
	return event;
}

static enum job_outcome feedback_step(struct job_step *step)
{
	KEEL_AUTO_FREE struct event *previous = NULL;
	uint64_t done = 0;

	while (!scheduler_is_cancelled(step->node->scheduler)) {
		KEEL_AUTO_FREE struct event *event = event_take(done > 0);
		int ret;

		if (!event)
			break;
		ret = event_run(step->node, event, previous);
		free(keel_take(previous));
		if (!ret)
			previous = keel_take(event);
		else if (ret != -ESRCH && ret != -ENOENT)
			failure_report(&event->account, strerror(-ret));
		pthread_mutex_lock(&feedback.lock);
		feedback.ended++;
		pthread_cond_broadcast(&feedback.has_advanced);
		pthread_mutex_unlock(&feedback.lock);
		job_progress(step, ++done, 0);
	}
	if (!done)
		return step->begins_run ? JOB_IDLE : JOB_DONE;
	step->pause_ms = GATHER_MS;
	return JOB_CONTINUE;
}

const struct job_type feedback_job = { .name = "junk-feedback",
				       .summary = "Learns from the mail that users move, upload or answer.",
				       .unit = "commands",
				       .interval_ms = IDLE_MS,
				       .step = feedback_step };

void feedback_stop(void)
{
	for (struct event *event; (event = event_take(false)); free(event))
		if (event->action != ACTION_APPEND)
			failure_report(&event->account, "the node stops");
}

/* ---- commands ---- */

/* Has the last COMMAND_MAX of the changed messages; outcomes may be NULL. Returns NULL if there is nothing to learn. */
static struct event *event_alloc(const struct rules *rules, const struct store_account *account,
				 const struct store_message *messages, const uint8_t *outcomes, size_t n)
{
	const bool trains = *rules->training.controller, corrects = rules->settings.junk_senders;
	struct event *event;

	if (!n || (!trains && !corrects))
		return NULL;
	event = malloc(event_size(MIN(n, COMMAND_MAX)));
	if (!event) {
		failure_report(account, strerror(ENOMEM));
		return NULL;
	}
	*event = (struct event){ .account = *account, .trains = trains, .corrects = corrects };
	for (size_t i = n - MIN(n, COMMAND_MAX); i < n; i++)
		if (!outcomes || outcomes[i] == STORE_CHANGED)
			event->messages[event->n++] =
				(struct event_message){ .lsn = messages[i].lsn, .flags = messages[i].flags };
	return event;
}

/* Takes the event. Returns its number, or 0 if it is dropped. */
static uint64_t event_submit(const struct node *node, struct event *event)
{
	const bool is_urgent = event->action != ACTION_APPEND;
	uint64_t number = 0;

	pthread_mutex_lock(&feedback.lock);
	if (feedback.bytes > (is_urgent ? WAITING_BYTES_MAX : WAITING_BYTES_MAX / 2)) {
		failure_report(&event->account, "too many commands wait");
		free(event);
	} else {
		STAILQ_INSERT_TAIL(&feedback.waiting, event, link);
		feedback.bytes += event_size(event->n);
		number = ++feedback.added;
		if (is_urgent || !feedback.is_awake)
			scheduler_wake(node->scheduler, &feedback_job);
		feedback.is_awake = true;
	}
	pthread_mutex_unlock(&feedback.lock);
	return number;
}

static void event_await(uint64_t number)
{
	const struct timespec deadline = keel_clock_deadline(CLOCK_MONOTONIC, REPLY_WAIT_MS);
	int ret = 0;

	keel_worker_wait_begin();
	pthread_mutex_lock(&feedback.lock);
	while (!ret && feedback.ended < number)
		ret = pthread_cond_clockwait(&feedback.has_advanced, &feedback.lock, CLOCK_MONOTONIC, &deadline);
	pthread_mutex_unlock(&feedback.lock);
	keel_worker_wait_end();
}

void feedback_note_copy(const struct node *node, const struct rules *rules, const struct store_account *account,
			const struct store_id *from, const struct store_id *to, const struct store_message *copies,
			size_t n)
{
	KEEL_AUTO_FREE struct event *event = event_alloc(rules, account, copies, NULL, n);
	uint64_t lsns[COMMAND_MAX], number;
	bool waits;
	int ret;

	if (!event)
		return;
	event->action = ACTION_COPY;
	event->mailbox = *to;
	ret = event_locate(event, node->mail, from);
	if (ret)
		failure_report(account, strerror(-ret));
	if (ret || !event_select(event, lsns))
		return;
	if (event->trains)
		keel_count_by(&node_metric.training_skipped, n - event->n);
	/* The correction then holds when the client gets its reply, even if the client empties Junk next. */
	waits = event->corrects && event_crosses_junk(event);
	number = event_submit(node, keel_take(event));
	if (waits)
		event_await(number);
}

static struct event *answer_alloc(const struct rules *rules, const struct mail_submit *submit)
{
	struct event *event;

	if (submit->how == STORE_TAKE || !(submit->flags & STORE_ANSWERED))
		return NULL;
	event = event_alloc(rules, submit->account, submit->messages, submit->outcomes, submit->n_messages);
	if (!event)
		return NULL;
	event->action = submit->how == STORE_ADD ? ACTION_ANSWER : ACTION_REPLACE_FLAGS;
	event->mailbox = submit->messages->mailbox;
	return event;
}

static struct event *append_alloc(const struct rules *rules, const struct mail_submit *submit)
{
	struct event *event =
		event_alloc(rules, submit->account, submit->reports, NULL, submit->reports ? submit->n_deliveries : 0);

	if (!event)
		return NULL;
	event->action = ACTION_APPEND;
	event->mailbox = *submit->deliveries->mailbox;
	return event;
}

void feedback_note_command(const struct node *node, const struct rules *rules, const struct mail_submit *submit)
{
	struct event *event;

	if (submit->command == MAIL_FLAGS)
		event = answer_alloc(rules, submit);
	else
		event = append_alloc(rules, submit);
	if (event && event->n)
		event_submit(node, event);
	else
		free(event);
}
