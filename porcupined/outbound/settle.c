// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "porcupined/auth/address.h"
#include "porcupined/message/message.h"
#include "porcupined/outbound/dispatch.h"
#include "porcupined/node/metrics.h"
#include "porcupined/queue/queue.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define HEADER_MOST (64u << 10) /* octets of a message's header that go back */
#define STORE_AGAIN 60          /* seconds until what could not be stored is tried again */

/* What is being stored about one message: its entries, and the report to its sender. */
struct settlement {
	struct keel_post post;
	struct outbound *o;
	int error;
	bool delay; /* the sender is warned, and the entries stay */
	size_t n;
	struct item *items[SMTP_CLIENT_RECIPIENTS];
	struct queue_failure failures[SMTP_CLIENT_RECIPIENTS];
	size_t failures_n;
};

/* ---- the report ------------------------------------------------------------------------------------------- */

/* The header of the message; as much as could be read. */
static void read_header(struct store *store, const struct store_message *message, struct keel_buffer *out)
{
	struct store_reader *reader;
	struct message_header header;
	const uint8_t *data;
	ssize_t n;

	if (store_reader_open(store, message, &reader))
		return;
	message_header_init(&header);
	while (!header.ended && out->len < HEADER_MOST && (n = store_reader_next(reader, true, &data)) > 0) {
		message_header_feed(&header, data, (size_t)n);
		keel_buffer_append(out, data, (size_t)n);
	}
	store_reader_free(&reader);
	/* without the empty line */
	if (header.ended && header.length >= 2)
		out->len = header.length - 2;
	if (out->len > HEADER_MOST)
		out->len = HEADER_MOST;
}

static int write_report(struct settlement *s, const char *sender, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer header;
	struct outbound *o = s->o;
	const struct rules *rules = o->rules;
	const struct store_message *message = &s->items[0]->message;
	const uint64_t now = (uint64_t)time(NULL);
	struct queue_report r = { .hostname = rules->hostname,
				  .postmaster = *rules->postmaster ? rules->postmaster : "postmaster",
				  .sender = sender,
				  .now = now,
				  .arrived = message->date,
				  .until = s->delay ? message->date + rules->queue.give_up_after : 0,
				  .failures = s->failures,
				  .n = s->failures_n };
	char id[48];

	snprintf(id, sizeof(id), "%llx.%llx.%llx", (unsigned long long)now, (unsigned long long)message->lsn,
		 (unsigned long long)++o->serial);
	r.id = id;
	keel_buffer_init(&header, 0);
	read_header(o->node->store, message, &header);
	r.header = header.data;
	r.header_len = header.len;
	return queue_report_append(out, &r);
}

/* The accounts that the sender is; or the queue, if his domain is not ours any more. *found 0 = nobody. 0, or -errno: the store cannot say. */
static int find_sender(struct outbound *o, const char *sender, struct store_delivery *out, size_t *found)
{
	struct store *store = o->node->store;
	struct store_id ids[STORE_TARGETS_MAX];
	uint16_t buckets[STORE_TARGETS_MAX];
	char canonical[ADDRESS_MAX];
	size_t n = STORE_TARGETS_MAX;
	int ret;

	*found = 0;
	if (address_parse(sender, false, canonical))
		return 0;
	ret = store_resolve(store, canonical, ids, buckets, NULL, &n);
	for (size_t i = 0; !ret && i < n; i++)
		out[i] = (struct store_delivery){ .account = ids[i], .bucket = buckets[i] };
	if (!ret)
		*found = n;
	/* aliases that lead nowhere, or to too many, will do so tomorrow */
	if (!ret || ret == -ELOOP || ret == -E2BIG)
		return 0;
	if (ret == -ENOENT)
		ret = store_domain_find(store, strrchr(canonical, '@') + 1);
	if (ret != -ENOENT)
		return ret;
	*out = (struct store_delivery){ .account = o->node->queue.id, .bucket = o->node->queue.bucket };
	*found = 1;
	return 0;
}

static bool has_eight_bit(const struct keel_buffer *text)
{
	for (size_t i = 0; i < text->len; i++)
		if (text->data[i] > 127)
			return true;
	return false;
}

/* Puts the report into the transaction. */
static int deliver_report(struct settlement *s, struct store_txn *txn)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text;
	KEEL_AUTO_FREE struct store_delivery *to = calloc(STORE_TARGETS_MAX, sizeof(*to));
	const char *sender = s->items[0]->sender;
	struct store_body *body = NULL;
	size_t n;
	int ret = to ? find_sender(s->o, sender, to, &n) : -ENOMEM;

	keel_buffer_init(&text, 0);
	if (ret)
		return ret;
	if (!n) {
		keel_log(KEEL_LOG_WARNING, "nobody to report to", "sender", sender, "entry",
			 KEEL_N(s->items[0]->message.lsn), NULL);
		return 0;
	}
	message_front_append(&text, "", sender);
	for (size_t i = 0; i < n; i++) {
		to[i].return_path = "";
		to[i].delivered_to = sender;
		to[i].size = text.len;
	}
	text.len = 0;
	ret = write_report(s, sender, &text);
	if (!ret)
		ret = store_body_new(s->o->node->store, &body);
	if (!ret)
		ret = store_body_append(body, text.data, text.len);
	for (size_t i = 0; i < n; i++) {
		to[i].size += text.len;
		if (!memcmp(&to[i].account, &s->o->node->queue.id, sizeof(to[i].account)) && has_eight_bit(&text))
			to[i].flags = QUEUE_EIGHT_BIT;
	}
	if (!ret)
		ret = store_txn_deliver(txn, &body, to, n);
	store_body_free(&body);
	if (!ret)
		keel_count(&node_metric.reports);
	return ret;
}

/* ---- the transaction ------------------------------------------------------------------------------------------ */

static void finish(struct settlement *s)
{
	const uint64_t again = dispatch_now() + STORE_AGAIN;
	struct outbound *o = s->o;

	if (s->error && !o->halted)
		keel_log(KEEL_LOG_ERROR, "cannot write down what became of a message", "entry",
			 KEEL_N(s->items[0]->message.lsn), "why", strerror(-s->error), NULL);
	for (size_t i = 0; i < s->n; i++) {
		struct item *item = s->items[i];

		if (!s->error && !s->delay) {
			dispatch_remove(o, item);
			continue;
		}
		if (s->delay && !s->error)
			item->message.flags |= QUEUE_WARNED;
		/* what is not over will be sent again: not before its time */
		dispatch_release(item, s->error && (item->over || item->due < again) ? again : item->due);
	}
	o->settling--;
	free(s);
	dispatch_soon(o);
}

static void run_finish(struct keel_post *post)
{
	finish((struct settlement *)(void *)post);
}

/* On the store's commit thread. */
static void on_durable(void *arg, int error)
{
	struct settlement *s = arg;

	s->error = error;
	s->post.run = run_finish;
	keel_post_send(s->o->box, &s->post);
}

/* The flags as they are in the store: an operator may have held the entry, and this thread not have heard of it yet. */
static int set_warned(struct settlement *s, struct store_txn *txn, const struct store_message *message)
{
	const struct store_account *queue = &s->o->node->queue;
	struct store_message now;
	const int ret = store_message_find(s->o->node->store, &queue->id, message->lsn, &now);

	if (ret)
		return ret == -ENOENT ? 0 : ret;
	return store_txn_flags(txn, queue, message, now.flags | QUEUE_WARNED);
}

static int build(struct settlement *s, struct store_txn *txn)
{
	int ret = s->failures_n ? deliver_report(s, txn) : 0;

	for (size_t i = 0; i < s->n && !ret; i++) {
		const struct store_message *message = &s->items[i]->message;

		ret = s->delay ? set_warned(s, txn, message) : store_txn_expunge(txn, &s->o->node->queue, message);
	}
	return ret;
}

static void commit(struct settlement *s)
{
	struct store *store = s->o->node->store;
	struct store_txn *txn = NULL;
	int ret = store_txn_new(store, &txn);

	s->o->settling++;
	if (!ret)
		ret = build(s, txn);
	if (!ret) {
		store_commit(store, &txn, on_durable, s);
		return;
	}
	store_txn_free(&txn);
	s->error = ret;
	finish(s);
}

void settle_over(struct outbound *o, struct item *item)
{
	struct settlement *s = calloc(1, sizeof(*s));

	item->busy = true;
	if (!s) {
		dispatch_release(item, dispatch_now() + STORE_AGAIN);
		return;
	}
	s->o = o;
	s->items[s->n++] = item;
	commit(s);
}

/* ---- what came of it -------------------------------------------------------------------------------------------- */

static void keep_attempt(struct item *item, const struct smtp_outcome *outcome, const char *server)
{
	char *said;

	item->attempts++;
	if (asprintf(&said, "%s%s%s %s", server, *server ? ": " : "", outcome->status, outcome->text) < 0)
		return;
	free(item->said);
	item->said = said;
}

static void log_outcome(const struct item *item, const struct smtp_outcome *outcome, const char *server,
			const char *what)
{
	char answer[300];

	snprintf(answer, sizeof(answer), "%s %s", outcome->status, outcome->text);
	keel_log(outcome->fate == SMTP_FATE_REFUSED ? KEEL_LOG_WARNING : KEEL_LOG_INFO, what, "entry",
		 KEEL_N(item->message.lsn), "from", *item->sender ? item->sender : "<>", "to", item->recipient,
		 "server", server, "code", KEEL_N(outcome->code), "answer", answer, NULL);
}

enum course { GO_ON, REPORT, WARN, FORGET };

/* What is done about one recipient; logs and counts it. chance: the same for all of a message, so that they are tried again together. */
static enum course judge(struct outbound *o, struct item *item, const struct smtp_outcome *outcome, const char *server,
			 uint32_t chance)
{
	const struct rules_queue *rules = &o->rules->queue;
	const uint64_t now = (uint64_t)time(NULL), age = now > item->message.date ? now - item->message.date : 0;
	const bool null = !*item->sender, late = outcome->fate != SMTP_FATE_REFUSED && age >= rules->give_up_after;

	if (outcome->fate == SMTP_FATE_TAKEN) {
		keel_count(&node_metric.sent);
		log_outcome(item, outcome, server, "message sent");
		return FORGET;
	}
	if (item->gone)
		return FORGET;
	keep_attempt(item, outcome, server);
	item->due = dispatch_now() + queue_pause(item->attempts, rules->retry_first, rules->retry_most, chance);
	keel_count(outcome->fate == SMTP_FATE_REFUSED ? &node_metric.sent_refused : &node_metric.sent_later);
	if (outcome->fate == SMTP_FATE_REFUSED || late) {
		/* RFC 5321 4.5.5: a report about a report would never end */
		log_outcome(item, outcome, server,
			    null   ? "message dropped: no sender to tell"
			    : late ? "message given up"
				   : "message refused");
		return null ? FORGET : REPORT;
	}
	log_outcome(item, outcome, server, "message delayed");
	return !null && rules->warn_after && age >= rules->warn_after && !(item->message.flags & QUEUE_WARNED) ? WARN
													       : GO_ON;
}

static void add(struct settlement *s, struct item *item, const struct smtp_outcome *outcome, const char *server)
{
	s->items[s->n++] = item;
	if (outcome)
		s->failures[s->failures_n++] = (struct queue_failure){ .recipient = item->recipient,
								       .status = outcome->status,
								       .server = server,
								       .code = outcome->code,
								       .text = outcome->text };
}

void settle(struct outbound *o, struct item **items, const struct smtp_outcome *outcomes, size_t n, const char *server)
{
	struct settlement *end = calloc(1, sizeof(*end)), *delay = calloc(1, sizeof(*delay));
	const uint32_t chance = (uint32_t)random();

	if (end && delay) {
		end->o = delay->o = o;
		delay->delay = true;
	}
	for (size_t i = 0; i < n; i++) {
		const enum course course = judge(o, items[i], &outcomes[i], server, chance);

		items[i]->over = course == FORGET;
		if (!end || !delay)
			dispatch_release(items[i], dispatch_now() + STORE_AGAIN);
		else if (course == GO_ON)
			dispatch_release(items[i], items[i]->due);
		else
			add(course == WARN ? delay : end, items[i], course == FORGET ? NULL : &outcomes[i], server);
	}
	/* each frees itself */
	if (end && end->n)
		commit(end);
	else
		free(end);
	if (delay && delay->n)
		commit(delay);
	else
		free(delay);
}
