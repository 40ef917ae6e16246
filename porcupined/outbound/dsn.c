// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/outbound/dsn.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "porcupined/auth/address.h"
#include "porcupined/message/message.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define HEADER_MAX (64u << 10) /* bytes of the original header that a DSN returns */

#define DSN_OF(at, member) ((struct dsn *)(void *)((char *)(at)-offsetof(struct dsn, member)))

struct dsn {
	struct outbound *outbound;
	const struct item *item;
	bool delay;
	struct mail_submit *submit;
	void (*done)(struct mail_submit *submit, int error);

	struct mail_resolve sender;
	struct mail_read read;
	struct message_header parser;
	struct keel_buffer header;
	struct mail_body body;
	struct store_delivery deliveries[STORE_TARGETS_MAX];

	struct queue_failure failures[SMTP_CLIENT_RECIPIENTS];
	size_t n_failures;
	struct attempt attempts[]; /* the strings of failures */
};

struct dsn *dsn_new(struct outbound *outbound, const struct item *item, const struct queue_failure *failures, size_t n,
		    bool delay)
{
	struct dsn *dsn = calloc(1, sizeof(*dsn) + n * sizeof(*dsn->attempts));

	if (!dsn)
		return NULL;
	dsn->outbound = outbound;
	dsn->item = item;
	dsn->delay = delay;
	dsn->n_failures = n;
	keel_buffer_init(&dsn->header, 0);
	for (size_t i = 0; i < n; i++) {
		struct attempt *copy = &dsn->attempts[i];

		snprintf(copy->server, sizeof(copy->server), "%s", failures[i].server);
		snprintf(copy->outcome.status, sizeof(copy->outcome.status), "%s", failures[i].status);
		snprintf(copy->outcome.text, sizeof(copy->outcome.text), "%s", failures[i].text);
		dsn->failures[i] = failures[i];
		dsn->failures[i].server = copy->server;
		dsn->failures[i].status = copy->outcome.status;
		dsn->failures[i].text = copy->outcome.text;
	}
	return dsn;
}

void dsn_free(struct dsn **dsn)
{
	struct dsn *taken = keel_take(*dsn);

	if (!taken)
		return;
	mail_body_close(&taken->body);
	keel_buffer_free(&taken->header);
	free(taken);
}

static int dsn_format(const struct dsn *dsn, struct keel_buffer *out)
{
	const struct rules *rules = dsn->outbound->rules;
	const struct store_message *message = &dsn->item->message;
	char id[56];
	const struct queue_report report = { .hostname = rules->hostname,
					     .postmaster = *rules->postmaster ? rules->postmaster : "postmaster",
					     .sender = dsn->item->sender,
					     .id = id,
					     .now = (uint64_t)time(NULL),
					     .arrived = message->date,
					     .until = dsn->delay ? message->date + rules->queue.give_up_after : 0,
					     .failures = dsn->failures,
					     .n = dsn->n_failures,
					     .header = dsn->header.data,
					     .header_len = dsn->header.len };

	snprintf(id, sizeof(id), "%llx.%llx.%llx", (unsigned long long)report.now, (unsigned long long)message->lsn,
		 (unsigned long long)++dsn->outbound->serial);
	return queue_report_append(out, &report);
}

static bool text_has_eight_bit(const struct keel_buffer *text)
{
	for (size_t i = 0; i < text->len; i++)
		if (text->data[i] > 127)
			return true;
	return false;
}

static int dsn_spool(struct dsn *dsn)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text;
	const struct node *node = dsn->outbound->node;
	const struct mail_resolve *sender = &dsn->sender;
	size_t front;
	int ret;

	keel_buffer_init(&text, 0);
	/* An entry's size includes the fields that a reader puts in front of the body. */
	message_front_append(&text, "", dsn->item->sender);
	front = text.len;
	text.len = 0;
	ret = dsn_format(dsn, &text);
	if (!ret)
		ret = mail_body_open(node->mail, &dsn->body);
	if (!ret)
		ret = mail_body_append(&dsn->body, text.data, text.len);
	if (ret)
		return ret;
	for (size_t i = 0; i < sender->n; i++) {
		const bool queued = !memcmp(&sender->accounts[i], &node->queue.id, sizeof(node->queue.id));

		dsn->deliveries[i] =
			(struct store_delivery){ .account = sender->accounts[i],
						 .bucket = sender->buckets[i],
						 .size = front + text.len,
						 .flags = queued && text_has_eight_bit(&text) ? QUEUE_EIGHT_BIT : 0,
						 .return_path = "",
						 .delivered_to = dsn->item->sender };
	}
	dsn->submit->body = &dsn->body;
	dsn->submit->deliveries = dsn->deliveries;
	dsn->submit->n_deliveries = sender->n;
	keel_count(&node_metric.reports);
	return 0;
}

/* Takes the result of a read. Returns whether more of the header is wanted. */
static bool header_take(struct dsn *dsn)
{
	const struct mail_read *read = &dsn->read;

	if (read->call.error || read->call.op == MAIL_OP_READ_OPEN)
		return !read->call.error;
	if (!read->len)
		return false;
	message_header_feed(&dsn->parser, read->data, read->len);
	return !keel_buffer_append(&dsn->header, read->data, read->len) && !dsn->parser.ended &&
	       dsn->header.len < HEADER_MAX;
}

/* The DSN returns as much of the header as could be read: a damaged message must bounce too. */
static void header_read(struct mail_call *call)
{
	struct dsn *dsn = DSN_OF(call, read);

	while (header_take(dsn))
		if (mail_read_next(&dsn->read) == MAIL_PENDING)
			return;
	mail_read_close(&dsn->read);
	/* Drop the empty line and everything after it. */
	if (dsn->parser.ended && dsn->parser.length >= 2 && dsn->parser.length - 2 < dsn->header.len)
		dsn->header.len = dsn->parser.length - 2;
	if (dsn->header.len > HEADER_MAX)
		dsn->header.len = HEADER_MAX;
	dsn->done(dsn->submit, dsn_spool(dsn));
}

static void dsn_drop(struct dsn *dsn)
{
	keel_log(KEEL_LOG_WARNING, "nobody to report to", "sender", dsn->item->sender, "entry",
		 KEEL_N(dsn->item->message.lsn), NULL);
	dsn->done(dsn->submit, 0);
}

static void sender_resolved(struct mail_call *call)
{
	struct dsn *dsn = DSN_OF(call, sender);
	struct mail_resolve *sender = &dsn->sender;
	const struct store_account *queue = &dsn->outbound->node->queue;

	/* A retry does not repair aliases that loop or have too many targets. */
	if (call->error == -ELOOP || call->error == -E2BIG || (!call->error && !sender->n && sender->local)) {
		dsn_drop(dsn);
		return;
	}
	if (call->error) {
		dsn->done(dsn->submit, call->error);
		return;
	}
	/* The sender's domain is no longer local, so the DSN goes through the queue. */
	if (!sender->n) {
		sender->accounts[0] = queue->id;
		sender->buckets[0] = queue->bucket;
		sender->n = 1;
	}
	message_header_init(&dsn->parser);
	dsn->read = (struct mail_read){ .call = { .box = call->box, .done = header_read },
					.account = queue,
					.mailbox = queue->id,
					.lsn = dsn->item->message.lsn };
	if (mail_read_open(dsn->outbound->node->mail, &dsn->read) != MAIL_PENDING)
		header_read(&dsn->read.call);
}

void dsn_prepare(struct dsn *dsn, struct mail_submit *submit, void (*done)(struct mail_submit *submit, int error))
{
	dsn->submit = submit;
	dsn->done = done;
	dsn->sender.call = (struct mail_call){ .box = dsn->outbound->box, .done = sender_resolved };
	if (address_parse(dsn->item->sender, false, dsn->sender.address))
		dsn_drop(dsn);
	else if (mail_resolve(dsn->outbound->node->mail, &dsn->sender) != MAIL_PENDING)
		sender_resolved(&dsn->sender.call);
}
