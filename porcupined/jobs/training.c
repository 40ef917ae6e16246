// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/training.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "porcupined/http/http.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/milters.h"
#include "porcupined/node/node.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define WAITING_MAX 20000u
#define MESSAGE_MAX (10u << 20)
#define REPLY_MAX (64u << 10)
#define CONNECT_MS 5000
#define REPLY_MS 60000
#define RETRY_FIRST_MS 1000
#define RETRY_MAX_MS 60000
#define IDLE_MS 3600000 /* a command wakes the job */

/* The messages of one command. */
struct batch {
	struct batch *next;
	struct store_account account;
	struct store_id mailbox;
	bool spam;
	size_t done, n;
	uint64_t lsns[];
};

struct controller {
	struct milter_socket socket;
	const struct job_step *step;
};

enum outcome { OUTCOME_LEARNED, OUTCOME_SKIPPED, OUTCOME_FAILED, OUTCOME_RETRY };

static struct {
	pthread_mutex_t lock;
	struct batch *first, *last; /* only the job removes the first */
	size_t waiting;
} training = { .lock = PTHREAD_MUTEX_INITIALIZER };

static void failure_report(size_t messages, const char *why)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };

	keel_count_by(&node_metric.training_failed, messages);
	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot train rspamd", "why", why, NULL);
}

/* ---- the controller ---- */

static bool request_is_cancelled(void *arg)
{
	const struct controller *controller = arg;

	return scheduler_is_cancelled(controller->step->node->scheduler);
}

static bool request_configure(CURL *easy, void *arg)
{
	const struct controller *controller = arg;
	const struct sockaddr_un *local = &controller->socket.endpoint.address.un;
	/* With HTTP/1.1, a large message would wait for "100 Continue". */
	bool failed = curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_0);

	if (local->sun_family == AF_UNIX)
		failed |= curl_easy_setopt(easy, CURLOPT_UNIX_SOCKET_PATH, local->sun_path);
	return !failed;
}

static void url_format(char *url, size_t size, const struct milter_socket *socket, const char *path)
{
	char address[KEEL_ENDPOINT_TEXT] = "";
	uint64_t key;

	if (!*socket->host)
		keel_endpoint_peer(&socket->endpoint.address.any, address, &key);
	if (socket->endpoint.address.any.sa_family == AF_UNIX)
		snprintf(url, size, "http://localhost/%s", path);
	else if (strchr(address, ':'))
		snprintf(url, size, "http://[%s]:%u/%s", address, socket->port, path);
	else
		snprintf(url, size, "http://%s:%u/%s", *address ? address : socket->host, socket->port, path);
}

/* Without a message, the request is a GET. */
static void request_send(struct http_session *http, struct controller *controller, const char *path,
			 struct keel_buffer *message)
{
	const struct rules_training *rules = &controller->step->rules->training;
	char url[sizeof(controller->socket.host) + 64], password[sizeof(rules->password) + 16];
	/* libcurl omits a header field without a value. */
	const struct http_request request = { .url = url,
					      .schemes = "http",
					      .headers = { "Content-Type:", password },
					      .body = message ? keel_buffer_text(message) : NULL,
					      .body_len = message ? message->len : 0,
					      .is_direct = true,
					      .response_max = REPLY_MAX,
					      .timeout_ms = CONNECT_MS + REPLY_MS,
					      .connect_timeout_ms = CONNECT_MS,
					      .is_cancelled = request_is_cancelled,
					      .configure = request_configure,
					      .arg = controller };

	url_format(url, sizeof(url), &controller->socket, path);
	snprintf(password, sizeof(password), "Password: %s", rules->password);
	http_session_request(http, &request);
}

/* A timeout or a lost connection is not among these, since Redis may have run the command. */
static bool reply_precedes_learning(const char *body)
{
	static const char *const causes[] = {
		"Unauthorized",
		/* rspamd 3.4 names the check that precedes learning. */
		"cannot get learned",
		/* Later releases pass on the bare error: rspamd has not reached Redis, */
		"Connection refused",
		"No such file or directory",
		"Permission denied",
		"No route to host",
		"Network is unreachable",
		/* or Redis has declined the command. */
		"LOADING ",
		"MISCONF ",
		"NOAUTH ",
		"NOSCRIPT",
		"READONLY ",
	};

	for (size_t i = 0; i < sizeof(causes) / sizeof(*causes); i++)
		if (strstr(body, causes[i]))
			return true;
	return false;
}

/* Only a request that cannot have had an effect is repeated, so that no message counts twice. */
static enum outcome controller_train(struct controller *controller, bool spam, struct keel_buffer *message)
{
	/* On a reused connection, libcurl would repeat a request that gets no reply. */
	KEEL_CLEANUP(http_session_exit) struct http_session http = { 0 };
	char why[sizeof(controller->socket.text) + sizeof(http.error) + 32];
	const char *name = controller->socket.text, *body;
	long cause = 0;

	request_send(&http, controller, spam ? "learnspam" : "learnham", message);
	body = keel_buffer_text(&http.body) ?: "";
	if (http.status == 200)
		return OUTCOME_LEARNED;
	/* The message is too short (204) or known (208, or an error with this text). */
	if (http.status == 204 || http.status == 208 || strstr(body, "already learned"))
		return OUTCOME_SKIPPED;
	curl_easy_getinfo(http.easy, CURLINFO_OS_ERRNO, &cause);
	if (!http.has_connected)
		snprintf(why, sizeof(why), "cannot connect to %s: %s", name, cause ? strerror((int)cause) : http.error);
	else if (!http.status)
		snprintf(why, sizeof(why), "%s: %s", name, http.error);
	else
		snprintf(why, sizeof(why), "%s: HTTP status %ld: %.200s", name, http.status, body);
	failure_report(1, why);
	return !http.has_connected || reply_precedes_learning(body) ? OUTCOME_RETRY : OUTCOME_FAILED;
}

/* Returns false if training has been turned off. */
static bool controller_init(struct controller *controller, const struct job_step *step)
{
	char *const list[] = { (char *)step->rules->training.controller, NULL };
	struct milters parsed;

	if (!*list[0] || milters_parse(list, &parsed, NULL, NULL))
		return false;
	*controller = (struct controller){ .socket = parsed.sockets[0], .step = step };
	return true;
}

json_t *training_controller_get(const struct job_step *step, const char *path)
{
	static struct keel_log_limit limit = { .burst = 2, .interval = 600 };
	KEEL_CLEANUP(http_session_exit) struct http_session http = { 0 };
	struct controller controller;
	json_t *reply = NULL;

	if (!controller_init(&controller, step))
		return NULL;
	request_send(&http, &controller, path, NULL);
	if (http.status == 200)
		reply = json_loads(keel_buffer_text(&http.body), 0, NULL);
	if (!reply)
		keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot query rspamd", "status", KEEL_N(http.status), "why",
				 http.status ? "unexpected reply" : http.error, NULL);
	return reply;
}

/* ---- the job ---- */

static int message_load(struct mail *mail, const struct batch *batch, struct keel_buffer *out)
{
	KEEL_CLEANUP(mail_read_close)
	struct mail_read read = { .account = &batch->account,
				  .mailbox = batch->mailbox,
				  .lsn = batch->lsns[batch->done] };

	if (mail_read_open(mail, &read) != MAIL_DONE)
		return read.call.error;
	do {
		if (mail_read_next(&read) != MAIL_DONE)
			return read.call.error;
		if (out->len + read.len > MESSAGE_MAX)
			return -EFBIG;
	} while (read.len && !keel_buffer_append(out, read.data, read.len));
	return out->failed;
}

static enum outcome message_train(const struct job_step *step, const struct batch *batch)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer message = { 0 };
	struct controller controller;
	int ret;

	if (!controller_init(&controller, step))
		return OUTCOME_SKIPPED;
	ret = message_load(step->node->mail, batch, &message);
	/* A message that has left its mailbox again no longer stands for the user's opinion. */
	if (ret == -ENOENT || ret == -EFBIG || ret == -ECANCELED)
		return OUTCOME_SKIPPED;
	if (!ret)
		return controller_train(&controller, batch->spam, &message);
	failure_report(1, strerror(-ret));
	return OUTCOME_FAILED;
}

/* With the lock, as the next one. */
static void batch_append(struct batch *batch)
{
	batch->next = NULL;
	if (training.first)
		training.last->next = batch;
	else
		training.first = batch;
	training.last = batch;
}

/* Commands take turns, so that a single message does not wait for a thousand. */
static void batch_advance(void)
{
	struct batch *batch = training.first;

	training.first = batch->next;
	keel_gauge_set(&node_metric.training_waiting, --training.waiting);
	if (++batch->done < batch->n)
		batch_append(batch);
	else
		free(batch);
}

/* The job never fails, because the problem training-fails reports the same cause. */
static enum job_outcome training_step(struct job_step *step)
{
	uint64_t *retry_ms = step->state;
	const struct batch *batch;
	enum outcome outcome;

	pthread_mutex_lock(&training.lock);
	batch = training.first;
	pthread_mutex_unlock(&training.lock);
	if (!batch)
		return step->begins_run ? JOB_IDLE : JOB_DONE;
	outcome = message_train(step, batch);
	if (outcome == OUTCOME_RETRY) {
		*retry_ms = *retry_ms ? MIN(2 * *retry_ms, RETRY_MAX_MS) : RETRY_FIRST_MS;
		step->pause_ms = *retry_ms;
		return JOB_CONTINUE;
	}
	*retry_ms = 0;
	keel_count_by(&node_metric.training_learned, outcome == OUTCOME_LEARNED);
	keel_count_by(&node_metric.training_skipped, outcome == OUTCOME_SKIPPED);
	pthread_mutex_lock(&training.lock);
	batch_advance();
	pthread_mutex_unlock(&training.lock);
	step->pause_ms = 1; /* the step has mostly waited for rspamd */
	return JOB_CONTINUE;
}

const struct job_type training_job = { .name = "spam-training",
				       .summary = "Trains rspamd with the users' junk and wanted mail.",
				       .interval_ms = IDLE_MS,
				       .state_size = sizeof(uint64_t),
				       .step = training_step };

void training_stop(void)
{
	pthread_mutex_lock(&training.lock);
	keel_count_by(&node_metric.training_failed, training.waiting);
	/* Not by failure_report(): the outage that made them wait has used up its log limit. */
	if (training.waiting)
		keel_log(KEEL_LOG_ERROR, "cannot train rspamd", "why", "the node stops while messages wait", "messages",
			 KEEL_N(training.waiting), NULL);
	while (training.first)
		batch_advance();
	pthread_mutex_unlock(&training.lock);
}

/* ---- commands ---- */

/* Takes the batch. */
static void batch_submit(struct scheduler *scheduler, struct batch *batch, bool is_correction)
{
	pthread_mutex_lock(&training.lock);
	/* A migration brings more examples than rspamd needs, and must leave space for corrections. */
	if (!is_correction && training.waiting > WAITING_MAX / 2) {
		keel_count_by(&node_metric.training_skipped, batch->n);
		free(batch);
	} else if (training.waiting + batch->n > WAITING_MAX) {
		failure_report(batch->n, "too many messages wait");
		free(batch);
	} else {
		training.waiting += batch->n;
		keel_gauge_set(&node_metric.training_waiting, training.waiting);
		batch_append(batch);
		/* Otherwise the job is running, or pauses after a failure. */
		if (training.first == batch)
			scheduler_wake(scheduler, &training_job);
	}
	pthread_mutex_unlock(&training.lock);
}

void training_add(const struct node *node, const struct training_lesson *lesson)
{
	struct batch *batch = malloc(sizeof(*batch) + lesson->n * sizeof(*batch->lsns));

	if (!batch) {
		failure_report(lesson->n, strerror(ENOMEM));
		return;
	}
	*batch = (struct batch){
		.account = *lesson->account, .mailbox = *lesson->mailbox, .spam = lesson->is_junk, .n = lesson->n
	};
	memcpy(batch->lsns, lesson->lsns, lesson->n * sizeof(*batch->lsns));
	batch_submit(node->scheduler, batch, lesson->is_correction);
}
