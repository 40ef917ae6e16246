// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "porcupined/outbound/claim.h"
#include "porcupined/outbound/dispatch.h"
#include "porcupined/outbound/dsn.h"
#include "porcupined/node/metrics.h"
#include "porcupined/queue/queue.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define STORE_AGAIN 60 /* seconds until what could not be stored is tried again */

/* What is being stored about one message: its entries, and the report to its sender. */
struct settlement {
	struct mail_submit submit;
	struct dsn *dsn;
	struct outbound *o;
	int error;
	bool delay; /* the sender is warned, and the entries stay */
	size_t n;
	struct item *items[SMTP_CLIENT_RECIPIENTS];
	struct queue_failure failures[SMTP_CLIENT_RECIPIENTS];
	size_t failures_n;
};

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

		/* A list in progress would bring the entry back: it stays, without being sent, until the watch removes it. */
		if (!s->error && !s->delay && o->listing) {
			item->over = true;
			dispatch_release(item, again);
			continue;
		}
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
	dsn_free(&s->dsn);
	free(s->submit.messages);
	free(s);
	dispatch_soon(o);
}

static void settlement_submitted(struct mail_call *call)
{
	struct settlement *s = (struct settlement *)(void *)call;

	s->error = call->error;
	finish(s);
}

static void settlement_submit(struct mail_submit *submit, int error)
{
	struct settlement *s = (struct settlement *)(void *)submit;

	s->error = error;
	if (error)
		finish(s);
	else if (mail_submit(s->o->node->mail, submit) != MAIL_PENDING)
		settlement_submitted(&submit->call);
}

/* A DSN needs the claims as sending does, or two nodes could both bounce a message, or one bounce what the other sent. */
static void settlement_claimed(void *arg)
{
	struct settlement *s = arg;

	for (size_t i = 0; i < s->n; i++) {
		if (!s->items[i]->over && !claim_allows(s->o, s->items[i])) {
			settlement_submit(&s->submit, -EBUSY);
			return;
		}
	}
	dsn_prepare(s->dsn, &s->submit, settlement_submit);
}

static void commit(struct settlement *s)
{
	struct outbound *o = s->o;
	struct store_message *messages = calloc(s->n, sizeof(*messages));

	o->settling++;
	for (size_t i = 0; messages && i < s->n; i++)
		messages[i] = s->items[i]->message;
	/* MAIL_MARK keeps other flags: an operator may have held the entry, and this thread not have heard of it yet. */
	s->submit = (struct mail_submit){ .call = { .box = o->box, .done = settlement_submitted },
					  .command = s->delay ? MAIL_MARK : MAIL_EXPUNGE,
					  .account = &o->node->queue,
					  .messages = messages,
					  .n_messages = s->n,
					  .flags = QUEUE_WARNED };
	if (messages && s->failures_n)
		s->dsn = dsn_new(o, s->items[0], s->failures, s->failures_n, s->delay);
	if (!s->dsn)
		settlement_submit(&s->submit, !messages || s->failures_n ? -ENOMEM : 0);
	else if (!claim_take(o, s->items, s->n, settlement_claimed, s))
		settlement_claimed(s);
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
