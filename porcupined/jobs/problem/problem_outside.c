// SPDX-License-Identifier: GPL-2.0-or-later
/* Reports the changes of the list to a webhook and to another site's mail server, without the store or the queue. */
#include <stdlib.h>
#include <strings.h>
#include <sys/param.h>
#include <time.h>

#include "porcupined/http/http.h"
#include "porcupined/jobs/problem/problem_watch.h"
#include "porcupined/node/problem/text.h"
#include "porcupined/notice/notice.h"
#include "tools/lib/keel/cleanup.h"

#define TIMEOUT_MS 30000
#define RETRY_TICKS 12
#define HTTP_OK 200
#define HTTP_REDIRECTION 300

struct transfer {
	struct job_step *step;
	struct http_session http;
	/* Of a message. */
	char sender[STORE_ADDRESS_MAX];
	struct curl_slist *list;
	struct keel_buffer body;
	size_t sent;
};

static void transfer_exit(struct transfer *transfer)
{
	http_session_exit(&transfer->http);
	curl_slist_free_all(transfer->list);
	keel_buffer_free(&transfer->body);
}

static size_t body_read(char *data, size_t size, size_t n, void *arg)
{
	struct transfer *transfer = arg;
	const size_t len = MIN(n, transfer->body.len - transfer->sent);

	memcpy(data, transfer->body.data + transfer->sent, len);
	transfer->sent += len;
	return len;
}

static bool transfer_is_cancelled(void *arg)
{
	const struct transfer *transfer = arg;

	return scheduler_is_cancelled(transfer->step->node->scheduler);
}

/* Returns false with transfer->http.error. */
static bool transfer_run(struct transfer *transfer, struct http_request *request)
{
	request->timeout_ms = TIMEOUT_MS;
	request->is_cancelled = transfer_is_cancelled;
	request->arg = transfer;
	return http_session_request(&transfer->http, request) == CURLE_OK;
}

static bool webhook_post(struct transfer *transfer, const struct problem_set *news)
{
	const struct rules *rules = transfer->step->rules;
	json_auto_t *object = problem_webhook_build(news, rules->hostname);
	KEEL_AUTO_FREE char *text = json_dumps(object, JSON_COMPACT);
	struct http_request request = { .url = rules->problems.webhook,
					.schemes = "http,https",
					.headers = { "Content-Type: application/json" },
					.body = text,
					.body_len = text ? strlen(text) : 0 };
	struct http_session *http = &transfer->http;

	if (!text || !transfer_run(transfer, &request))
		return false;
	snprintf(http->error, sizeof(http->error), "HTTP status %ld", http->status);
	return http->status >= HTTP_OK && http->status < HTTP_REDIRECTION;
}

static void message_build(struct transfer *transfer, const struct problem_set *news, const char *sender)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const struct rules *rules = transfer->step->rules;
	char subject[PROBLEM_SUBJECT_LINE_SIZE];
	struct notice notice = {
		.from = sender, .to = { rules->problems.outside_address }, .id = "problem", .subject = subject
	};

	problem_subject_format(subject, news, PROBLEM_BY_OUTSIDE_MAIL, rules->hostname);
	problem_body_append(&text, news, PROBLEM_BY_OUTSIDE_MAIL, "\r\n");
	notice.text = keel_buffer_text(&text);
	if (notice.text)
		notice_format(&transfer->body, rules, &notice);
	else
		transfer->body.failed = text.failed;
}

/* A password needs verified TLS. Without one, TLS is opportunistic, as between mail servers. */
static bool message_configure(CURL *easy, void *arg)
{
	struct transfer *transfer = arg;
	const char *server = transfer->step->rules->problems.outside_server;
	const bool verifies = strchr(server, '@') || !strncasecmp(server, "smtps:", strlen("smtps:"));
	bool failed = !transfer->list || transfer->body.failed;

	failed |= curl_easy_setopt(easy, CURLOPT_USE_SSL, (long)(verifies ? CURLUSESSL_ALL : CURLUSESSL_TRY));
	failed |= curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, verifies ? 1L : 0L);
	failed |= curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, verifies ? 2L : 0L);
	failed |= curl_easy_setopt(easy, CURLOPT_MAIL_FROM, transfer->sender);
	failed |= curl_easy_setopt(easy, CURLOPT_MAIL_RCPT, transfer->list);
	failed |= curl_easy_setopt(easy, CURLOPT_READFUNCTION, body_read);
	failed |= curl_easy_setopt(easy, CURLOPT_READDATA, transfer);
	failed |= curl_easy_setopt(easy, CURLOPT_UPLOAD, 1L);
	return !failed;
}

/* libcurl speaks SMTP too, with the same limits and cancellation. */
static bool message_send(struct transfer *transfer, const struct problem_set *news)
{
	const struct rules *rules = transfer->step->rules;
	const char *server = rules->problems.outside_server, *address = rules->problems.outside_address;
	const bool has_path = strchr(strstr(server, "://") + strlen("://"), '/');
	char url[sizeof(rules->problems.outside_server) + sizeof(rules->hostname)];
	struct http_request request = { .url = url, .schemes = "smtp,smtps", .configure = message_configure };

	/* A submission server accepts only its user's address. */
	if (strchr(server, '@'))
		snprintf(transfer->sender, sizeof(transfer->sender), "%s", address);
	else
		snprintf(transfer->sender, sizeof(transfer->sender), "postmaster@%s", rules->hostname);
	/* libcurl greets with the path. */
	snprintf(url, sizeof(url), "%s%s%s", server, has_path ? "" : "/", has_path ? "" : rules->hostname);
	message_build(transfer, news, transfer->sender);
	transfer->list = curl_slist_append(NULL, address);
	return transfer_run(transfer, &request);
}

/* Returns false with step->error. */
static bool channel_report(struct job_step *step, struct problem_list *list, enum problem_channel channel)
{
	KEEL_CLEANUP(transfer_exit) struct transfer transfer = { .step = step, .http.error = "out of memory" };
	KEEL_CLEANUP(problem_set_exit) struct problem_set news = { 0 };
	const bool is_webhook = channel == PROBLEM_BY_WEBHOOK;
	bool is_sent;

	if (!problem_list_news(list, channel, &news))
		return true;
	if (is_webhook)
		is_sent = webhook_post(&transfer, &news);
	else
		is_sent = message_send(&transfer, &news);
	if (!is_sent) {
		job_fail(step, "cannot report to %s: %s", is_webhook ? "problems.webhook" : "problems.outside_server",
			 transfer.http.error);
		return false;
	}
	problem_list_mark_reported(list, &news, channel);
	problem_watch_merge(&list->problems);
	return true;
}

static bool server_is_on(const struct problem_rules *rules)
{
	return *rules->outside_address && *rules->outside_server;
}

static enum job_outcome outside_step(struct job_step *step)
{
	KEEL_CLEANUP(problem_list_exit) struct problem_list list = { 0 };
	const struct problem_rules *rules = &step->rules->problems;
	bool is_done = true;

	if (problem_watch_get(&list))
		return JOB_IDLE;
	if (*rules->webhook)
		is_done &= channel_report(step, &list, PROBLEM_BY_WEBHOOK);
	if (server_is_on(rules))
		is_done &= channel_report(step, &list, PROBLEM_BY_OUTSIDE_MAIL);
	if (is_done)
		return JOB_DONE;
	step->pause_ms = RETRY_TICKS * problem_tick_ms(step->rules);
	return JOB_FAILED;
}

static uint64_t outside_interval_ms(const struct rules *rules)
{
	return *rules->problems.webhook || server_is_on(&rules->problems) ? problem_tick_ms(rules) : 0;
}

const struct job_type problem_outside_job = { .name = "problem-outside",
					      .summary = "Reports problems to the webhook and the outside server.",
					      .interval_get = outside_interval_ms,
					      .step = outside_step };
