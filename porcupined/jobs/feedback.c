// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/feedback.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/queue.h>
#include <time.h>

#include "porcupined/jobs/junk/correction.h"
#include "porcupined/jobs/junk/gesture.h"
#include "porcupined/jobs/training.h"
#include "porcupined/mail/script/senders.h"
#include "porcupined/message/use.h"
#include "porcupined/node/correspondent.h"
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

struct event {
	STAILQ_ENTRY(event) link;
	struct gesture gesture;
	bool trains, corrects; /* by the settings at the time */
	size_t size;           /* with the rest */
	/* The gesture's messages; or the recipients of GESTURE_SEND, each with a NUL. */
	_Alignas(struct gesture_message) char rest[];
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

/* ---- the job ---- */

static bool backlog_is_long(void)
{
	uint64_t count;

	pthread_mutex_lock(&feedback.lock);
	count = feedback.added - feedback.ended;
	pthread_mutex_unlock(&feedback.lock);
	return count > BACKLOG_MAX;
}

static void gesture_teach(const struct node *node, const struct gesture *gesture, enum junk_label label)
{
	uint64_t lsns[COMMAND_MAX];
	struct training_lesson lesson = { .account = &gesture->account,
					  .mailbox = &gesture->mailbox,
					  .lsns = lsns,
					  .is_junk = label == JUNK_LABEL_JUNK,
					  .is_correction = gesture_crosses_junk(gesture) };

	for (size_t i = 0; i < gesture->n; i++)
		if (gesture->messages[i].lesson == label)
			lsns[lesson.n++] = gesture->messages[i].lsn;
	if (gesture->action == GESTURE_FLAGS && !(gesture->named.flags & STORE_ANSWERED))
		lesson.is_correction = true;
	if (lesson.n)
		training_add(node, &lesson);
}

/* A change of leader interrupts a change of the list, which is safe to repeat. */
static bool attempt_is_due(unsigned attempt, int ret)
{
	return attempt < ATTEMPTS_MAX && (ret == -EAGAIN || ret == -ETIMEDOUT);
}

static int gesture_correct(const struct node *node, const struct gesture *gesture, enum sender_evidence evidence)
{
	const bool is_migration = gesture->action == GESTURE_APPEND && backlog_is_long();
	uint64_t lsns[COMMAND_MAX];
	struct correction correction = { .mail = node->mail,
					 .tally = node->tally,
					 .account = &gesture->account,
					 .evidence = evidence,
					 .mailbox = gesture->mailbox,
					 .lsns = lsns,
					 .modseq = gesture->modseq,
					 .skips_history = is_migration };
	int ret = -EAGAIN;

	for (size_t i = 0; i < gesture->n; i++)
		if (gesture->messages[i].evidence == evidence)
			lsns[correction.n++] = gesture->messages[i].lsn;
	if (!correction.n || (evidence == SENDER_UPLOADED && is_migration))
		return 0;
	for (unsigned attempt = 0; attempt_is_due(attempt, ret); attempt++)
		ret = correction_apply(&correction);
	return ret;
}

static int event_apply(const struct node *node, const struct event *event)
{
	int ret = 0;

	if (event->trains) {
		gesture_teach(node, &event->gesture, JUNK_LABEL_JUNK);
		gesture_teach(node, &event->gesture, JUNK_LABEL_WANTED);
	}
	if (!event->corrects)
		return 0;
	for (enum sender_evidence evidence = SENDER_NO_EVIDENCE + 1; !ret && evidence < SENDER_EVIDENCES; evidence++)
		ret = gesture_correct(node, &event->gesture, evidence);
	return ret;
}

static bool recipients_allow(struct keel_buffer *list, void *arg)
{
	const struct event *event = arg;
	const char *end = (const char *)event + event->size;
	bool has_changed = false;

	for (const char *address = event->rest; address < end; address += strlen(address) + 1)
		has_changed |= sender_list_allow_recipient(list, address, (uint64_t)time(NULL));
	return has_changed;
}

static int sending_apply(struct mail *mail, struct event *event)
{
	int ret = -EAGAIN;

	for (unsigned attempt = 0; attempt_is_due(attempt, ret); attempt++)
		ret = senders_change(mail, &event->gesture.account, recipients_allow, event);
	return ret;
}

/* previous has been located, or is NULL. It spares a series of commands on one mailbox the listings. */
static int event_run(const struct node *node, struct event *event, const struct gesture *previous)
{
	struct gesture *gesture = &event->gesture;
	struct junk_keywords keywords = { .mail = node->mail, .account = &gesture->account };
	const bool is_series = previous && account_is_same(&previous->account, &gesture->account) &&
			       !memcmp(&previous->mailbox, &gesture->mailbox, sizeof(gesture->mailbox));
	int ret = 0;

	if (gesture->action == GESTURE_SEND)
		return sending_apply(node->mail, event);
	if (gesture->action == GESTURE_COPY)
		return event_apply(node, event);
	if (is_series) {
		gesture->uses = gesture->former_uses = previous->uses;
		gesture->may_rescue = previous->may_rescue;
	} else {
		ret = gesture_locate(gesture, node->mail, &gesture->mailbox);
	}
	if (!ret)
		ret = gesture_interpret(gesture, &keywords);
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
		feedback.bytes -= event->size;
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
		ret = event_run(step->node, event, previous ? &previous->gesture : NULL);
		free(keel_take(previous));
		if (!ret)
			previous = keel_take(event);
		else if (ret != -ESRCH && ret != -ENOENT)
			failure_report(&event->gesture.account, strerror(-ret));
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
				       .summary = "Learns from the mail that users move, mark, answer or send.",
				       .unit = "commands",
				       .interval_ms = IDLE_MS,
				       .step = feedback_step };

void feedback_stop(void)
{
	for (struct event *event; (event = event_take(false)); free(event))
		if (event->gesture.action != GESTURE_APPEND)
			failure_report(&event->gesture.account, "the node stops");
}

/* ---- commands ---- */

static struct event *event_alloc(const struct rules *rules, enum gesture_action action,
				 const struct store_account *account, size_t rest)
{
	struct event *event = malloc(sizeof(*event) + rest);

	if (!event) {
		failure_report(account, strerror(ENOMEM));
		return NULL;
	}
	*event = (struct event){ .gesture = { .action = action, .account = *account, .messages = (void *)event->rest },
				 .trains = *rules->training.controller,
				 .corrects = rules->settings.junk_senders,
				 .size = sizeof(*event) + rest };
	return event;
}

/* Has the last COMMAND_MAX of the changed messages; outcomes may be NULL. */
static struct event *messages_event_alloc(const struct rules *rules, enum gesture_action action,
					  const struct store_account *account, const struct store_message *messages,
					  const uint8_t *outcomes, size_t n)
{
	struct event *event = event_alloc(rules, action, account, MIN(n, COMMAND_MAX) * sizeof(struct gesture_message));

	for (size_t i = n - MIN(n, COMMAND_MAX); event && i < n; i++)
		if (!outcomes || outcomes[i] == STORE_CHANGED)
			event->gesture.messages[event->gesture.n++] =
				(struct gesture_message){ .lsn = messages[i].lsn,
							  .flags = messages[i].flags,
							  .keyword_digest = messages[i].keyword_digest };
	return event;
}

static bool job_is_needed(const struct rules *rules)
{
	return *rules->training.controller || rules->settings.junk_senders;
}

/* Takes the event. Returns its number, or 0 if it is dropped. */
static uint64_t event_submit(const struct node *node, struct event *event)
{
	const bool is_urgent = event->gesture.action != GESTURE_APPEND;
	uint64_t number = 0;

	pthread_mutex_lock(&feedback.lock);
	if (feedback.bytes > (is_urgent ? WAITING_BYTES_MAX : WAITING_BYTES_MAX / 2)) {
		failure_report(&event->gesture.account, "too many commands wait");
		free(event);
	} else {
		STAILQ_INSERT_TAIL(&feedback.waiting, event, link);
		feedback.bytes += event->size;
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

static bool gesture_has_news(const struct gesture *gesture)
{
	for (size_t i = 0; i < gesture->n; i++)
		if (gesture->messages[i].lesson != JUNK_LABEL_NONE)
			return true;
	return false;
}

static int copy_examine(struct mail *mail, struct gesture *gesture, const struct store_id *from,
			const struct store_message *copies, size_t n)
{
	struct junk_keywords keywords = { .mail = mail, .account = &gesture->account };
	int ret = gesture_locate(gesture, mail, from);

	if (!ret)
		ret = gesture_interpret(gesture, &keywords);
	if (ret || !gesture_crosses_junk(gesture))
		return ret;
	return junk_keywords_overrule(&keywords, copies, n, gesture->uses & MESSAGE_USE_JUNK);
}

void feedback_note_copy(const struct node *node, const struct rules *rules, const struct store_account *account,
			const struct store_id *from, const struct store_id *to, const struct store_message *copies,
			size_t n)
{
	KEEL_AUTO_FREE struct event *event = NULL;
	uint64_t number;
	bool waits;
	int ret;

	if (!n || (!job_is_needed(rules) && rules->settings.junk_filter == JUNK_FILTER_OFF))
		return;
	event = messages_event_alloc(rules, GESTURE_COPY, account, copies, NULL, n);
	if (!event)
		return;
	event->gesture.mailbox = *to;
	ret = copy_examine(node->mail, &event->gesture, from, copies, n);
	if (ret)
		failure_report(account, strerror(-ret));
	if (!job_is_needed(rules) || !gesture_has_news(&event->gesture))
		return;
	if (event->trains)
		keel_count_by(&node_metric.training_skipped, n - event->gesture.n);
	/* The correction then holds when the client gets its reply, even if the client empties Junk next. */
	waits = event->corrects && gesture_crosses_junk(&event->gesture);
	number = event_submit(node, keel_take(event));
	if (waits)
		event_await(number);
}

static struct event *flags_alloc(const struct rules *rules, const struct mail_submit *submit)
{
	const bool answers = submit->how != STORE_TAKE && submit->flags & STORE_ANSWERED;
	struct keyword_mask named = { .flags = submit->flags };
	struct event *event;

	if (submit->keywords)
		named.set = *submit->keywords;
	if (!submit->n_messages || (!answers && keyword_mask_is_empty(&named)))
		return NULL;
	event = messages_event_alloc(rules, GESTURE_FLAGS, submit->account, submit->messages, submit->outcomes,
				     submit->n_messages);
	if (!event)
		return NULL;
	event->gesture.how = submit->how;
	event->gesture.named = named;
	for (size_t i = 0; i < submit->n_messages; i++)
		event->gesture.modseq = MAX(event->gesture.modseq, submit->messages[i].modseq);
	event->gesture.mailbox = submit->messages->mailbox;
	return event;
}

static struct event *append_alloc(const struct rules *rules, const struct mail_submit *submit)
{
	struct event *event;

	if (!submit->reports || !submit->n_deliveries)
		return NULL;
	event = messages_event_alloc(rules, GESTURE_APPEND, submit->account, submit->reports, NULL,
				     submit->n_deliveries);
	if (event)
		event->gesture.mailbox = *submit->deliveries->mailbox;
	return event;
}

void feedback_note_command(const struct node *node, const struct rules *rules, const struct mail_submit *submit)
{
	struct event *event;

	if (!job_is_needed(rules))
		return;
	if (submit->command == MAIL_FLAGS)
		event = flags_alloc(rules, submit);
	else
		event = append_alloc(rules, submit);
	if (event && event->gesture.n)
		event_submit(node, event);
	else
		free(event);
}

void feedback_note_recipients(const struct node *node, const struct rules *rules, const struct store_account *account,
			      const struct keel_buffer *addresses)
{
	struct event *event;

	for (size_t at = 0; at < addresses->len; at += strlen((const char *)addresses->data + at) + 1)
		correspondent_add(node->tally, (const char *)addresses->data + at);
	if (!rules->settings.junk_senders)
		return;
	if (!addresses->len)
		return;
	event = event_alloc(rules, GESTURE_SEND, account, addresses->len);
	if (!event)
		return;
	memcpy(event->rest, addresses->data, addresses->len);
	event_submit(node, event);
}
