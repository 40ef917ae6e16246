// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/jobs/training.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "porcupined/message/use.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/milters.h"
#include "porcupined/node/rules.h"
#include "porcupined/protocol/imap/imap.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define WAITING_MAX 20000u
#define COMMAND_MAX 1000u /* messages of one command: one user's archive must not crowd out the others */
#define MESSAGE_MAX (10u << 20)
#define CONNECT_SECONDS 5
#define REPLY_SECONDS 60
#define RETRY_FIRST_SECONDS 1
#define RETRY_MAX_SECONDS 60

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
	char password[sizeof(((struct rules_training *)NULL)->password)];
};

enum outcome { OUTCOME_LEARNED, OUTCOME_SKIPPED, OUTCOME_FAILED, OUTCOME_RETRY };

static struct {
	pthread_mutex_t lock;
	pthread_cond_t wake;
	pthread_t thread;
	struct mail *mail;
	struct controller controller;
	_Atomic bool enabled;
	struct batch *first, *last;
	size_t waiting;
	int fd; /* of the request in flight, or -1 */
	bool started, stopping;
} training = { .lock = PTHREAD_MUTEX_INITIALIZER, .wake = PTHREAD_COND_INITIALIZER, .fd = -1 };

static void failure_report(size_t messages, const char *why)
{
	static struct keel_log_limit limit = { .burst = 5, .interval = 60 };

	keel_count_by(&node_metric.training_failed, messages);
	keel_log_limited(&limit, KEEL_LOG_WARNING, "cannot train rspamd", "why", why, NULL);
}

/* ---- the controller ---- */

/* Lets training_stop() interrupt the request. Returns false if it has been called already. */
static bool request_register(int fd)
{
	bool stopping;

	pthread_mutex_lock(&training.lock);
	training.fd = fd;
	stopping = training.stopping;
	pthread_mutex_unlock(&training.lock);
	return !stopping;
}

static int socket_write(int fd, const uint8_t *data, size_t n)
{
	while (n) {
		const ssize_t sent = send(fd, data, n, MSG_NOSIGNAL);

		if (sent < 0)
			return -errno;
		data += sent;
		n -= (size_t)sent;
	}
	return 0;
}

/* Fills reply with the start of the answer. Returns its HTTP status, or -errno. */
static int request_exchange(int fd, const char *password, bool spam, const struct keel_buffer *message, char *reply,
			    size_t size)
{
	const struct timeval timeout = { .tv_sec = REPLY_SECONDS };
	char head[sizeof(training.controller.password) + 128];
	size_t len = 0;
	ssize_t n;
	int ret;

	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
	snprintf(head, sizeof(head), "POST /%s HTTP/1.0\r\nContent-Length: %zu%s%s\r\n\r\n",
		 spam ? "learnspam" : "learnham", message->len, *password ? "\r\nPassword: " : "", password);
	ret = socket_write(fd, (const uint8_t *)head, strlen(head));
	if (!ret)
		ret = socket_write(fd, message->data, message->len);
	if (ret)
		return ret;
	while ((n = recv(fd, reply + len, size - 1 - len, 0)) > 0 && (len += (size_t)n) < size - 1)
		;
	reply[len] = '\0';
	if (!len && n < 0)
		return errno == EAGAIN ? -ETIMEDOUT : -errno;
	if (len < strlen("HTTP/1.0 200") || strncmp(reply, "HTTP/1.", strlen("HTTP/1.")) != 0)
		return -EPROTO;
	return (int)strtoul(reply + strlen("HTTP/1.0"), NULL, 10) % 1000;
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
static enum outcome controller_train(const struct controller *controller, bool spam, const struct keel_buffer *message)
{
	KEEL_AUTO_CLOSE int fd = milter_socket_connect(&controller->socket, CONNECT_SECONDS);
	char reply[1024] = "", why[sizeof(controller->socket.text) + 256];
	const char *body;
	int status = -ECANCELED;

	if (fd < 0) {
		snprintf(why, sizeof(why), "cannot connect to %s: %s", controller->socket.text, strerror(-fd));
		failure_report(1, why);
		return OUTCOME_RETRY;
	}
	if (request_register(fd))
		status = request_exchange(fd, controller->password, spam, message, reply, sizeof(reply));
	request_register(-1);
	if (status == 200)
		return OUTCOME_LEARNED;
	/* The message is too short (204) or known (208, or an error with this text). */
	if (status == 204 || status == 208 || strstr(reply, "already learned"))
		return OUTCOME_SKIPPED;
	body = strstr(reply, "\r\n\r\n");
	if (status < 0)
		snprintf(why, sizeof(why), "%s: %s", controller->socket.text, strerror(-status));
	else
		snprintf(why, sizeof(why), "%s: HTTP status %d: %.200s", controller->socket.text, status,
			 body ? body + 4 : "");
	failure_report(1, why);
	return body && reply_precedes_learning(body) ? OUTCOME_RETRY : OUTCOME_FAILED;
}

/* ---- the thread ---- */

static int message_load(const struct batch *batch, struct keel_buffer *out)
{
	KEEL_CLEANUP(mail_read_close)
	struct mail_read read = { .account = &batch->account,
				  .mailbox = batch->mailbox,
				  .lsn = batch->lsns[batch->done] };

	if (mail_read_open(training.mail, &read) != MAIL_DONE)
		return read.call.error;
	do {
		if (mail_read_next(&read) != MAIL_DONE)
			return read.call.error;
		if (out->len + read.len > MESSAGE_MAX)
			return -EFBIG;
	} while (read.len && !keel_buffer_append(out, read.data, read.len));
	return out->failed;
}

static enum outcome message_train(const struct controller *controller, const struct batch *batch)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer message = { 0 };
	const int ret = message_load(batch, &message);

	/* A message that has left its mailbox again no longer stands for the user's opinion. */
	if (ret == -ENOENT || ret == -EFBIG || ret == -ECANCELED)
		return OUTCOME_SKIPPED;
	if (!ret)
		return controller_train(controller, batch->spam, &message);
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

static void training_sleep(unsigned seconds)
{
	const uint64_t end = mail_now() + UINT64_C(1000) * seconds;
	const struct timespec until = { (time_t)(end / 1000), (long)(end % 1000) * 1000000 };

	while (!training.stopping && !pthread_cond_clockwait(&training.wake, &training.lock, CLOCK_MONOTONIC, &until))
		;
}

static void *training_run(void *arg)
{
	unsigned retry = RETRY_FIRST_SECONDS;

	pthread_mutex_lock(&training.lock);
	while (!training.stopping) {
		const struct controller controller = training.controller;
		const struct batch *batch = training.first;
		enum outcome outcome = OUTCOME_SKIPPED;

		if (!batch) {
			pthread_cond_wait(&training.wake, &training.lock);
			continue;
		}
		if (training.enabled) {
			pthread_mutex_unlock(&training.lock);
			outcome = message_train(&controller, batch);
			pthread_mutex_lock(&training.lock);
		}
		if (outcome == OUTCOME_RETRY) {
			training_sleep(retry);
			retry = 2 * retry < RETRY_MAX_SECONDS ? 2 * retry : RETRY_MAX_SECONDS;
			continue;
		}
		retry = RETRY_FIRST_SECONDS;
		keel_count_by(&node_metric.training_learned, outcome == OUTCOME_LEARNED);
		keel_count_by(&node_metric.training_skipped, outcome == OUTCOME_SKIPPED);
		batch_advance();
	}
	pthread_mutex_unlock(&training.lock);
	return NULL;
}

void training_configure(const struct rules_training *rules)
{
	char *const list[] = { (char *)rules->controller, NULL };
	struct milters parsed;

	pthread_mutex_lock(&training.lock);
	training.enabled = *rules->controller && !milters_parse(list, &parsed, NULL, NULL);
	if (training.enabled)
		training.controller.socket = parsed.sockets[0];
	memcpy(training.controller.password, rules->password, sizeof(rules->password));
	pthread_mutex_unlock(&training.lock);
}

int training_start(struct mail *mail)
{
	int ret;

	training.mail = mail;
	training.stopping = false;
	ret = keel_thread_start(&training.thread, "training", training_run, NULL);
	training.started = !ret;
	return ret;
}

void training_stop(void)
{
	if (!training.started)
		return;
	pthread_mutex_lock(&training.lock);
	training.stopping = true;
	if (training.fd >= 0)
		shutdown(training.fd, SHUT_RDWR);
	pthread_cond_signal(&training.wake);
	pthread_mutex_unlock(&training.lock);
	pthread_join(training.thread, NULL);
	training.started = false;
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

struct transfer_end {
	const struct store_id *id;
	char name[STORE_NAME_MAX];
	uint32_t uses; /* its own and its ancestors' */
};

struct transfer {
	struct transfer_end from, to;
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

	if (name_is_within(transfer->from.name, mailbox->name))
		transfer->from.uses |= message_use_score(&claim, &score);
	if (name_is_within(transfer->to.name, mailbox->name))
		transfer->to.uses |= message_use_score(&claim, &score);
	return 0;
}

static int transfer_list(const struct store_account *account, struct transfer *transfer,
			 int (*each)(const struct store_mailbox *mailbox, void *arg))
{
	struct mail_list list = { .call.synced = true,
				  .kind = MAIL_LIST_MAILBOXES,
				  .account = account,
				  .each_mailbox = each,
				  .arg = transfer };

	return mail_list(training.mail, &list) == MAIL_DONE ? 0 : list.call.error;
}

/* Takes the batch. */
static void batch_submit(struct batch *batch)
{
	pthread_mutex_lock(&training.lock);
	if (training.stopping || training.waiting + batch->n > WAITING_MAX) {
		failure_report(batch->n, training.stopping ? "the node is stopping" : "too many messages wait");
		free(batch);
	} else {
		training.waiting += batch->n;
		keel_gauge_set(&node_metric.training_waiting, training.waiting);
		batch_append(batch);
		pthread_cond_signal(&training.wake);
	}
	pthread_mutex_unlock(&training.lock);
}

void training_note(const struct store_account *account, const struct store_id *from, const struct store_id *to,
		   const struct store_message *copies, size_t n)
{
	struct transfer transfer = { .from.id = from, .to.id = to };
	const size_t taken = n < COMMAND_MAX ? n : COMMAND_MAX;
	struct batch *batch;
	bool spam;
	int ret;

	if (!training.enabled || !n)
		return;
	ret = transfer_list(account, &transfer, transfer_take_name);
	if (!ret)
		ret = transfer_list(account, &transfer, transfer_take_uses);
	if (ret) {
		failure_report(n, strerror(-ret));
		return;
	}
	spam = transfer.to.uses & IMAP_USE_JUNK;
	if (spam == ((transfer.from.uses & IMAP_USE_JUNK) != 0))
		return;
	/* Deleting spam does not make it wanted mail. */
	if (!spam && (transfer.to.uses & IMAP_USE_TRASH))
		return;
	batch = malloc(sizeof(*batch) + taken * sizeof(*batch->lsns));
	if (!batch) {
		failure_report(n, strerror(ENOMEM));
		return;
	}
	*batch = (struct batch){ .account = *account, .mailbox = *to, .spam = spam, .n = taken };
	for (size_t i = 0; i < taken; i++)
		batch->lsns[i] = copies[n - taken + i].lsn;
	keel_count_by(&node_metric.training_skipped, n - taken);
	batch_submit(batch);
}
