// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/dsn.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "porcupined/envelope/forward_notice.h"
#include "porcupined/keys/keyring.h"
#include "porcupined/mail/postmaster.h"
#include "porcupined/mail/queue/report.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/message/message.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/trace/event.h"
#include "porcupined/queue/dsn_person.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"
#include "tools/lib/keel/log.h"

#define HEADER_MAX (64u << 10) /* bytes of the original header that a DSN returns */
#define FINDER_THREADS 2
#define RETURN_MAX (256u << 10) /* bytes of a message up to which RET=FULL is honoured */

struct dsn {
	struct outbound *outbound;
	const struct item *item;
	bool delay, has_failed;
	bool to_sender, to_postmaster; /* each gets a DSN of its own */
	bool to_owner;                 /* the failed addresses get a notice */
	struct mail_submit *submit;
	void (*done)(struct mail_submit *submit, int error);

	bool whole; /* the sender gets the body too */
	bool keep;  /* no DSN: the account whose redirect has failed gets the message */
	char id[56], postmaster_id[56];
	char author[ADDRESS_MAX];   /* the From address; may be empty */
	struct keel_buffer address; /* the sender, not quoted */
	char *local_part;
	struct mail_resolve sender;
	struct keel_worker_job job;
	struct dsn_person person;
	struct keel_buffer followed; /* the person's present address, quoted, if the report goes there */
	struct mail_targets targets;
	struct envelope envelope;
	struct mail_read read;
	struct message_header parser;
	struct keel_buffer header; /* and the body */
	size_t header_len;
	struct mail_body body;

	struct queue_failure failures[SMTP_CLIENT_RECIPIENTS];
	size_t n_failures;
	struct attempt attempts[]; /* the strings of failures */
};

struct dsn *dsn_new(struct outbound *outbound, const struct item *item, const struct queue_failure *failures, size_t n,
		    enum dsn_kind kind)
{
	struct dsn *dsn = calloc(1, sizeof(*dsn) + n * sizeof(*dsn->attempts));

	if (!dsn)
		return NULL;
	dsn->outbound = outbound;
	dsn->item = item;
	dsn->delay = kind == DSN_DELAY;
	dsn->has_failed = !dsn->delay && !failures->action;
	dsn->to_sender = kind != DSN_UNWANTED;
	dsn->to_postmaster = dsn->has_failed && dsn_needs_postmaster(outbound->rules, item);
	dsn->to_owner = dsn->has_failed && dsn_needs_notice(item);
	dsn->n_failures = n;
	/* Any client can provoke a notice, and must not get a body sent to a forged sender that way. */
	dsn->whole = queue_flags_notice(item->message.flags) == QUEUE_NOTICE_NONE && dsn->has_failed &&
		     queue_flags_ret(item->message.flags) == SMTP_RET_FULL && item->message.size <= RETURN_MAX;
	dsn->keep = item->message.flags & QUEUE_KEEP && item->entry.alias && dsn->has_failed;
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
	keel_buffer_free(&taken->address);
	keel_buffer_free(&taken->followed);
	free(taken->local_part);
	mail_targets_free(&taken->targets);
	envelope_free(&taken->envelope);
	free(taken);
}

/* The quoted address that gets the sender's DSN, or the copy. */
static const char *dsn_path(const struct dsn *dsn)
{
	if (dsn->followed.len)
		return (const char *)dsn->followed.data;
	return dsn->keep ? dsn->item->entry.alias : dsn->item->sender;
}

/* Decodes into room that was reserved, so that earlier results stay where they are. */
static const char *xtext_decode(struct keel_buffer *texts, const char *xtext)
{
	const size_t start = texts->len;

	if (!xtext)
		return NULL;
	smtp_xtext_decode(texts, xtext);
	keel_buffer_putc(texts, '\0');
	return (const char *)texts->data + start;
}

static int dsn_format(struct dsn *dsn, bool is_for_postmaster, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer texts = { 0 };
	const struct rules *rules = dsn->outbound->rules;
	const struct store_message *message = &dsn->item->message;
	char *id = is_for_postmaster ? dsn->postmaster_id : dsn->id;
	const char *envid = dsn->item->entry.envid;
	struct queue_failure failures[SMTP_CLIENT_RECIPIENTS];
	struct queue_report report = { .hostname = rules->hostname,
				       .postmaster = *dsn->author ? dsn->author : MAIL_SITE_POSTMASTER,
				       .sender = dsn_path(dsn),
				       .id = id,
				       .now = (uint64_t)time(NULL),
				       .arrived = message->date,
				       .until = dsn->delay ? message->date + rules->queue.give_up_after : 0,
				       .failures = failures,
				       .n = dsn->n_failures,
				       .header = dsn->header.data,
				       .header_len = dsn->header_len,
				       .body_len = dsn->header.len - dsn->header_len };
	size_t room = envid ? strlen(envid) + 1 : 0;

	for (size_t i = 0; i < dsn->n_failures; i++)
		room += dsn->failures[i].orcpt ? strlen(dsn->failures[i].orcpt) + 1 : 0;
	if (keel_buffer_reserve(&texts, room))
		return -ENOMEM;
	report.envid = xtext_decode(&texts, envid);
	for (size_t i = 0; i < dsn->n_failures; i++) {
		failures[i] = dsn->failures[i];
		failures[i].orcpt = xtext_decode(&texts, failures[i].orcpt);
	}
	snprintf(id, sizeof(dsn->id), "%s%llx.%llx.%llx", is_for_postmaster ? DSN_POSTMASTER_PREFIX : "",
		 (unsigned long long)report.now, (unsigned long long)dsn->item->number,
		 (unsigned long long)++dsn->outbound->serial);
	if (is_for_postmaster)
		return queue_report_append_postmaster(out, &report);
	if (!dsn->whole)
		report.body_len = 0;
	return queue_report_append(out, &report);
}

/* Whether a job delivers the DSN: it runs scripts, and decides how far an account may exceed its quota. */
static bool dsn_needs_job(const struct dsn *dsn)
{
	size_t n;
	const struct mail_target *targets = mail_targets_get(&dsn->targets, &n);

	for (size_t i = 0; i < n; i++)
		if (targets[i].full)
			return true;
	return dsn->envelope.scripted;
}

/* The local domain that the message was addressed to, or else came from. May return NULL. */
static const char *dsn_local_domain(const struct dsn *dsn)
{
	const struct item *item = dsn->item;
	const char *address = dsn->sender.local ? dsn_path(dsn) : NULL, *at;

	if (queue_flags_notice(item->message.flags) || queue_flags_job(item->message.flags))
		address = item->recipient;
	if (item->entry.alias)
		address = item->entry.alias;
	at = address ? strrchr(address, '@') : NULL;
	return at ? at + 1 : item->entry.signer;
}

/* With the null sender, only a signature aligns with From (RFC 7489 3.1), so a domain with a key is preferred. */
static const char *dsn_choose_author(struct dsn *dsn)
{
	const struct rules *rules = dsn->outbound->rules;
	const char *local = rules->postmaster_set ? NULL : dsn_local_domain(dsn);
	char domain[256];

	if (local && !address_domain(local, domain) && keyring_may_sign(dsn->outbound->node->keyring, domain))
		snprintf(dsn->author, sizeof(dsn->author), "postmaster@%s", domain);
	else
		snprintf(dsn->author, sizeof(dsn->author), "%s", rules->postmaster);
	return dsn->author;
}

static int notice_build(const struct dsn *dsn, const struct queue_failure *failure, struct forward_notice *notice)
{
	*notice = (struct forward_notice){ .cause = FORWARD_CAUSE_FAILURE,
					   .account = dsn->item->entry.alias,
					   .recipient = failure->recipient,
					   .hostname = dsn->outbound->rules->hostname,
					   .message_id = dsn->item->entry.message_id };
	return forward_notice_build(notice);
}

/* Adds the entries of the owner's notices, each with its own text, and completes the submission's deliveries. */
static int deliveries_add(struct dsn *dsn, const struct envelope_message *message)
{
	int ret = envelope_seal(&dsn->envelope, message);

	for (size_t i = 0; !ret && dsn->to_owner && i < dsn->n_failures; i++) {
		KEEL_CLEANUP(forward_notice_exit) struct forward_notice notice = { 0 };

		ret = notice_build(dsn, &dsn->failures[i], &notice);
		if (!ret)
			envelope_queue(&dsn->envelope, message, &notice.queued);
	}
	return ret ? ret : envelope_deliveries(&dsn->envelope, message, dsn->submit);
}

/* There is neither a DSN nor a copy, but a submission with deliveries needs a body. */
static int notices_spool(struct dsn *dsn)
{
	const struct node *node = dsn->outbound->node;
	int ret = deliveries_add(dsn, &(struct envelope_message){ .queue = &node->queue, .sender = "" });

	if (!ret)
		ret = mail_body_open_accepted(node->mail, &dsn->body);
	if (!ret)
		dsn->submit->body = &dsn->body;
	return ret;
}

/* The copy bypasses the script, which would redirect it again. */
static int copy_spool(struct dsn *dsn)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer sender = { 0 }, field = { 0 };
	const struct node *node = dsn->outbound->node;
	const struct item *item = dsn->item;
	struct envelope_message message = { .queue = &node->queue,
					    .flags = item->message.flags & QUEUE_UTF8 ? STORE_NOTE : 0,
					    .spam = item->message.flags & QUEUE_SPAM };
	int ret;

	keel_buffer_printf(&field, "X-Redirect-Failed: <%s> %s %s\r\n", dsn->failures->recipient, dsn->failures->status,
			   dsn->failures->text);
	if (field.failed || dsn->header.failed || envelope_address_unquote(&sender, item->sender))
		return -ENOMEM;
	message.sender = (const char *)sender.data;
	message.size = field.len + dsn->header.len;
	ret = envelope_personalize(&dsn->envelope, message.sender, item->entry.fields);
	if (!ret)
		ret = deliveries_add(dsn, &message);
	if (!ret)
		ret = mail_body_open_accepted(node->mail, &dsn->body);
	if (!ret)
		ret = mail_body_append(&dsn->body, field.data, field.len);
	if (!ret)
		ret = mail_body_append(&dsn->body, dsn->header.data, dsn->header.len);
	if (!ret)
		dsn->submit->body = &dsn->body;
	return ret;
}

/* An alias of the account's name may have further targets. Returns whether the account is among them. */
static bool copy_select(struct dsn *dsn)
{
	size_t n;
	struct envelope_target *rows = envelope_targets(&dsn->envelope, &n);
	bool found = false;

	for (size_t i = 0; i < n; i++) {
		const bool is_owner =
			dsn->followed.len ? !memcmp(&rows[i].account, &dsn->person.account.id, sizeof(rows[i].account))
					  : !strcmp(envelope_text(&dsn->envelope, rows[i].address), dsn_path(dsn));

		if (!is_owner)
			rows[i].kind = ENVELOPE_DISCARD;
		found |= rows[i].kind == ENVELOPE_ACCOUNT;
	}
	return found;
}

/* The account is gone, or the message is damaged: the sender gets a DSN after all, if it wants one. */
static void copy_abandon(struct dsn *dsn)
{
	const uint8_t notify = queue_flags_notify(dsn->item->message.flags);

	dsn->keep = dsn->to_owner = false;
	envelope_free(&dsn->envelope);
	keel_buffer_free(&dsn->followed);
	keel_buffer_free(&dsn->header);
	dsn->to_sender = *dsn->item->sender && (!notify || notify & SMTP_NOTIFY_FAILURE);
	dsn_prepare(dsn, dsn->submit, dsn->done);
}

/* message is the postmaster's DSN. A submission has one body, so the entry of the sender's DSN carries its own text. */
static int dsn_queue_jobs(struct dsn *dsn, const struct envelope_message *message)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const uint32_t job = QUEUE_JOB_ROUTE << QUEUE_JOB_SHIFT;
	struct envelope_queued queued = {
		.sender = "", .recipient = MAIL_SITE_POSTMASTER, .flags = job, .entry = message->entry
	};
	int ret;

	/* The jobs look up their recipients. */
	envelope_free(&dsn->envelope);
	ret = envelope_seal(&dsn->envelope, message);
	if (ret)
		return ret;
	queued.entry.id = dsn->postmaster_id;
	envelope_queue(&dsn->envelope, message, &queued);
	if (!dsn->to_sender)
		return 0;
	ret = dsn_format(dsn, false, &text);
	if (ret)
		return ret;
	queued.recipient = dsn_path(dsn);
	queued.entry.id = dsn->id;
	queued.text = &text;
	envelope_queue(&dsn->envelope, message, &queued);
	return 0;
}

static int dsn_spool(struct dsn *dsn)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const struct node *node = dsn->outbound->node;
	struct envelope_message message = { .queue = &node->queue, .sender = "", .routed = dsn_needs_job(dsn) };
	const char *author = strrchr(dsn_choose_author(dsn), '@');
	int ret = dsn_format(dsn, dsn->to_postmaster, &text);

	message.size = text.len;
	message.queue_flags = message_has_eight_bit(text.data, text.len) ? QUEUE_EIGHT_BIT : 0;
	/* With the Message-ID of the original, the trace of that shows the way of its report. */
	message.entry = (struct queue_entry){ .id = dsn->id, .message_id = dsn->item->entry.message_id };
	message.entry.signer = author ? author + 1 : NULL;
	if (!ret && dsn->to_postmaster)
		ret = dsn_queue_jobs(dsn, &message);
	if (!ret)
		ret = deliveries_add(dsn, &message);
	if (ret || !dsn->submit->n_deliveries)
		return ret;
	ret = mail_body_open_accepted(node->mail, &dsn->body);
	if (!ret)
		ret = mail_body_append(&dsn->body, text.data, text.len);
	if (ret)
		return ret;
	dsn->submit->body = &dsn->body;
	keel_count(&node_metric.reports);
	return 0;
}

void dsn_trace(const struct dsn *dsn)
{
	const bool delivered = dsn->sender.local && !dsn->to_postmaster && !dsn_needs_job(dsn);
	struct trace_event event = { .kind = delivered ? "delivered" : "queued",
				     .id = dsn->id,
				     .sender = "<>",
				     .recipient = dsn_path(dsn),
				     .message_id = dsn->item->entry.message_id,
				     .reason = "delivery status notification" };
	char ref[ACCOUNT_REF_SIZE];

	if (!dsn->submit->body || dsn->keep)
		return;
	if (dsn->followed.len) {
		account_ref_format(&dsn->person.account, ref);
		event.mailbox_ref = ref;
	}
	if (dsn->to_sender)
		trace_event(dsn->outbound->node->trace, &event);
	event.id = dsn->postmaster_id;
	event.recipient = MAIL_SITE_POSTMASTER;
	event.mailbox_ref = NULL;
	if (dsn->to_postmaster)
		trace_event(dsn->outbound->node->trace, &event);
}

static bool dsn_needs_body(const struct dsn *dsn)
{
	const uint32_t flags = dsn->item->message.flags;

	/* The message may be private, and the alias's other targets have it. */
	if (queue_flags_notice(flags) && queue_flags_notify(flags) == SMTP_NOTIFY_NEVER)
		return false;
	return dsn->whole || dsn->keep || dsn->to_postmaster;
}

/* Takes the result of a read. Returns whether more of the message is wanted. */
static bool header_take(struct dsn *dsn)
{
	const struct mail_read *read = &dsn->read;

	if (read->call.error || read->call.op == MAIL_OP_READ_OPEN)
		return !read->call.error;
	if (!read->len)
		return false;
	message_header_feed(&dsn->parser, read->data, read->len);
	return !keel_buffer_append(&dsn->header, read->data, read->len) &&
	       (dsn_needs_body(dsn) || (!dsn->parser.ended && dsn->header.len < HEADER_MAX));
}

/* The DSN returns as much of the header as could be read: a damaged message must bounce too. */
static void header_read(struct mail_call *call)
{
	struct dsn *dsn = KEEL_CONTAINER_OF(call, struct dsn, read.call);
	size_t len;
	int error;

	while (header_take(dsn))
		if (mail_read_next(&dsn->read) == MAIL_PENDING)
			return;
	mail_read_close(&dsn->read);
	error = call->error ? call->error : dsn->header.failed;
	if (dsn->keep && call->error == -EBADMSG) {
		copy_abandon(dsn);
		return;
	}
	if (dsn->keep) {
		dsn->done(dsn->submit, call->error ? call->error : copy_spool(dsn));
		return;
	}
	/* The entry is the only copy, so it stays until it can be read. */
	if (dsn->to_postmaster && error && error != -EBADMSG) {
		dsn->done(dsn->submit, error);
		return;
	}
	len = dsn->header.len;
	/* Drop the empty line and everything after it. */
	if (dsn->parser.ended && dsn->parser.length >= 2 && dsn->parser.length - 2 < len)
		len = dsn->parser.length - 2;
	if (len > HEADER_MAX)
		len = HEADER_MAX;
	/* A cut inside a line end would leave a bare CR. */
	while (len && dsn->header.data[len - 1] != '\n')
		len--;
	dsn->header_len = len;
	if (!dsn_needs_body(dsn) || error)
		dsn->header.len = len;
	dsn->done(dsn->submit, dsn_spool(dsn));
}

static void dsn_read(struct dsn *dsn)
{
	const struct store_account *queue = &dsn->item->queue->account;

	if (!dsn->to_sender && !dsn->to_postmaster) {
		dsn->done(dsn->submit, dsn->to_owner ? notices_spool(dsn) : 0);
		return;
	}
	message_header_init(&dsn->parser);
	dsn->read = (struct mail_read){ .call = { .box = dsn->outbound->box, .done = header_read },
					.account = queue,
					.mailbox = queue->id,
					.lsn = dsn->item->message.lsn };
	if (mail_read_open(dsn->outbound->node->mail, &dsn->read) != MAIL_PENDING)
		header_read(&dsn->read.call);
}

static void dsn_skip_sender(struct dsn *dsn)
{
	keel_log(KEEL_LOG_WARNING, "delivery status notification has no recipient", "sender", dsn->item->sender,
		 "entry", KEEL_N(dsn->item->number), NULL);
	dsn->to_sender = false;
	/* A removed list would leave a copy for each failed member. */
	dsn->to_postmaster = dsn->has_failed && !(dsn->item->message.flags & (QUEUE_SPAM | QUEUE_BULK));
	dsn_read(dsn);
}

static void dsn_address(struct dsn *dsn)
{
	const struct mail_call *call = &dsn->sender.call;
	const struct mail_resolve *sender = &dsn->sender;
	int ret = call->error;

	if (dsn->keep && (ret == -E2BIG || (!ret && !sender->n))) {
		copy_abandon(dsn);
		return;
	}
	/* A retry does not repair an alias that has too many targets. */
	if (ret == -E2BIG || (!ret && !sender->n && sender->local)) {
		dsn_skip_sender(dsn);
		return;
	}
	if (!ret)
		ret = envelope_add(&dsn->envelope, (const char *)dsn->address.data, sender->n ? &dsn->targets : NULL,
				   &(struct smtp_dsn){ 0 });
	if (ret) {
		dsn->done(dsn->submit, ret);
		return;
	}
	if (dsn->keep && !copy_select(dsn)) {
		copy_abandon(dsn);
		return;
	}
	dsn_read(dsn);
}

static void person_search(struct keel_worker_job *job)
{
	struct dsn *dsn = KEEL_CONTAINER_OF(job, struct dsn, job);
	const int ret = dsn_person_find(&dsn->person);

	if (ret)
		dsn->sender.call.error = ret;
}

static void person_searched(struct keel_worker_job *job)
{
	struct dsn *dsn = KEEL_CONTAINER_OF(job, struct dsn, job);

	if (dsn->person.result == DSN_PERSON_GONE)
		dsn->sender.n = 0;
	if (dsn->person.result != DSN_PERSON_FOUND)
		dsn_address(dsn);
	else if (envelope_address_quote(&dsn->followed, dsn->person.account.address, true))
		dsn->done(dsn->submit, -ENOMEM);
	else
		dsn_prepare(dsn, dsn->submit, dsn->done);
}

static void sender_resolved(struct mail_call *call)
{
	struct dsn *dsn = KEEL_CONTAINER_OF(call, struct dsn, sender.call);
	struct outbound *outbound = dsn->outbound;
	const bool may_have_moved = dsn->sender.local || dsn->item->entry.account_ref || dsn->keep;
	int ret = outbound->halted ? -ECANCELED : 0;

	if (call->error || dsn->followed.len || !may_have_moved) {
		dsn_address(dsn);
		return;
	}
	if (!ret && !outbound->finders)
		ret = keel_worker_pool_new_named("queue-dsn", FINDER_THREADS, &outbound->finders);
	if (ret) {
		dsn->done(dsn->submit, ret);
		return;
	}
	dsn->person = (struct dsn_person){
		.mail = outbound->node->mail, .item = dsn->item, .is_for_alias = dsn->keep, .resolved = &dsn->sender
	};
	dsn->job = (struct keel_worker_job){ .run = person_search, .done = person_searched, .back = outbound->box };
	keel_worker_submit(outbound->finders, KEEL_WORKER_QUICK, &dsn->job);
}

static int sender_parse(struct dsn *dsn, const char *path, const char *at)
{
	keel_buffer_clear(&dsn->address);
	free(keel_take(dsn->local_part));
	if (envelope_address_unquote(&dsn->address, path))
		return -ENOMEM;
	dsn->local_part = strndup((const char *)dsn->address.data, dsn->address.len - strlen(at) - 1);
	return dsn->local_part ? address_lookup_key(dsn->local_part, at + 1, dsn->sender.address) : -ENOMEM;
}

void dsn_prepare(struct dsn *dsn, struct mail_submit *submit, void (*done)(struct mail_submit *submit, int error))
{
	const char *path = dsn_path(dsn), *at = strrchr(path, '@');

	dsn->submit = submit;
	dsn->done = done;
	if (!dsn->to_sender) {
		dsn_read(dsn);
		return;
	}
	if (!at) {
		dsn_skip_sender(dsn);
		return;
	}
	dsn->sender.call = (struct mail_call){ .box = dsn->outbound->box, .done = sender_resolved };
	dsn->sender.targets = &dsn->targets;
	dsn->sender.check_quota = !dsn->keep;
	dsn->sender.default_quota = dsn->outbound->rules->settings.quota;
	dsn->sender.call.error = sender_parse(dsn, path, at);
	dsn->sender.local_part = dsn->local_part;
	if (dsn->sender.call.error || mail_resolve(dsn->outbound->node->mail, &dsn->sender) != MAIL_PENDING)
		sender_resolved(&dsn->sender.call);
}
