// SPDX-License-Identifier: GPL-2.0-or-later
/* A front can make no socket. The core asks DNS and next hops for it, and passes it the connections to milters. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/front/outbound/trust.h"
#include "porcupined/front/process/core.h"
#include "porcupined/front/process/service.h"
#include "porcupined/node/callout.h"
#include "tools/lib/keel/cleanup.h"

#define ANSWERS_MAX 64 /* names or addresses that are passed on */

struct question {
	struct core_job job;
	resolver_texts_fn texts_done; /* one of these three is set */
	resolver_names_fn names_done;
	resolver_addresses_fn addresses_done;
	void *arg;
	int result;
};

struct remote_callout {
	struct core_call call;
	struct callout *callout;
};

/* ---- DNS ---- */

static void names_report(const struct question *question)
{
	const char *names[ANSWERS_MAX], *texts = (const char *)question->job.answer.data;
	size_t n = 0;

	for (size_t at = 0; at < question->job.answer.len && n < ANSWERS_MAX; at += strlen(texts + at) + 1)
		names[n++] = texts + at;
	question->names_done(question->arg, question->result, names, n);
}

static void texts_report(const struct question *question)
{
	const struct keel_buffer *answer = &question->job.answer;
	struct keel_buffer records = { 0 };
	int result = question->result;
	struct keel_cursor reply;
	uint32_t ttl = 0;

	if (!result) {
		keel_cursor_init(&reply, answer->data, answer->len);
		result = (int32_t)keel_cursor_le32(&reply);
		ttl = keel_cursor_le32(&reply);
		keel_assert(keel_cursor_ok(&reply));
		records.len = keel_cursor_left(&reply);
		records.data = answer->data + answer->len - records.len;
	}
	question->texts_done(question->arg, result, &records, ttl);
}

static void question_report(const struct question *question)
{
	const struct keel_buffer *answer = &question->job.answer;

	if (question->texts_done)
		texts_report(question);
	else if (question->names_done)
		names_report(question);
	else if (question->addresses_done)
		question->addresses_done(question->arg, question->result, (const void *)answer->data,
					 answer->len / sizeof(struct resolver_address));
}

static void question_finish(struct core_job *job, int64_t result, struct codec *reply)
{
	KEEL_AUTO_FREE struct question *question = KEEL_CONTAINER_OF(job, struct question, job);

	question->result = result == -ENOMEM ? -EAGAIN : (int)result;
	question_report(question);
}

static void question_ask(struct keel_post_box *box, enum link_request kind, struct keel_buffer *request,
			 struct question model)
{
	struct question *question = malloc(sizeof(*question));

	model.job = (struct core_job){ box, question_finish };
	model.result = -EAGAIN;
	if (question) {
		*question = model;
		if (!core_job_start(kind, request, &question->job))
			return;
	}
	free(question);
	keel_buffer_free(request);
	question_report(&model);
}

void core_dns_records(struct keel_post_box *box, const char *type, const char *name, resolver_texts_fn done, void *arg)
{
	struct keel_buffer request = { 0 };
	struct codec c = codec_writer(&request);

	codec_text(&c, &type);
	codec_text(&c, &name);
	question_ask(box, LINK_DNS_RECORDS, &request, (struct question){ .texts_done = done, .arg = arg });
}

void core_dns_names(struct keel_post_box *box, const struct resolver_address *address, resolver_names_fn done,
		    void *arg)
{
	struct keel_buffer request = { 0 };

	keel_buffer_append(&request, address, sizeof(*address));
	question_ask(box, LINK_DNS_NAMES, &request, (struct question){ .names_done = done, .arg = arg });
}

void core_dns_addresses(struct keel_post_box *box, const char *name, unsigned port, resolver_addresses_fn done,
			void *arg)
{
	struct keel_buffer request = { 0 };
	struct codec c = codec_writer(&request);

	codec_text(&c, &name);
	codec_number(&c, port, UINT16_MAX);
	question_ask(box, LINK_DNS_ADDRESSES, &request, (struct question){ .addresses_done = done, .arg = arg });
}

/* ---- milters and next hops ---- */

int core_milter_open(const struct sockaddr *address, socklen_t len)
{
	KEEL_CLEANUP(core_answer_free) struct core_answer answer = { 0 };
	struct keel_buffer request = { 0 };
	int64_t result;

	keel_buffer_append(&request, address, len);
	result = core_ask(LINK_MILTER_OPEN, &request, &answer);
	if (result < 0)
		return (int)result;
	return answer.fd < 0 ? -EMFILE : answer.fd;
}

int trust_authorities_fetch(struct keel_buffer *out)
{
	struct core_answer answer = { 0 };
	const int64_t result = core_ask(LINK_AUTHORITIES, &(struct keel_buffer){ 0 }, &answer);

	*out = answer.payload;
	return (int)result;
}

static void callout_finish(struct callout *callout, int64_t result)
{
	callout->reason = result < 0 ? SMTP_REASON_UNVERIFIED : (enum smtp_reason)result;
	keel_post_send(callout->back, &callout->post);
}

static void callout_end(struct core_call *call, int64_t result, struct codec *reply, int fd)
{
	KEEL_AUTO_FREE struct remote_callout *remote = KEEL_CONTAINER_OF(call, struct remote_callout, call);

	callout_finish(remote->callout, result);
}

void core_callout_submit(struct outbound *outbound, struct callout *callout)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer request = { 0 };
	struct remote_callout *remote = malloc(sizeof(*remote));
	struct codec c = codec_writer(&request);

	codec_text(&c, &callout->addresses.sender);
	codec_text(&c, &callout->addresses.recipient);
	if (remote) {
		*remote = (struct remote_callout){ { callout_end }, callout };
		if (!core_send(LINK_CALLOUT, &request, &remote->call))
			return;
	}
	free(remote);
	callout_finish(callout, -ENOMEM);
}
