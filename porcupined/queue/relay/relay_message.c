// SPDX-License-Identifier: GPL-2.0-or-later
/* The message that a relay sends: taking it from the queue and reading it. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/mail/queue/queue.h"
#include "porcupined/message/message.h"
#include "porcupined/queue/claim.h"
#include "porcupined/queue/delegation.h"
#include "porcupined/queue/destination.h"
#include "porcupined/queue/relay/relay.h"
#include "porcupined/queue/relay/relay_route.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define TURN 100 /* messages of a connection, if other domains may wait for one */

/* ---- reading the message ---------------------------------------------------------------------------------- */

void relay_reader_close(struct relay_reader **at)
{
	struct relay_reader *reader = keel_take(*at);

	if (reader && reader->pending) {
		reader->relay = NULL;
	} else if (reader) {
		mail_read_close(&reader->read);
		keel_buffer_free(&reader->signing.front);
		free(reader);
	}
}

static void reader_done(struct mail_call *call)
{
	struct relay_reader *reader = (struct relay_reader *)(void *)call;

	reader->pending = false;
	reader->fetched = call->op == MAIL_OP_READ_NEXT;
	if (reader->relay)
		reader->relay->read_done(reader->relay);
	else
		relay_reader_close(&reader);
}

/* A claim or a signing job has ended. */
static void reader_resume(void *reader)
{
	reader_done(&((struct relay_reader *)reader)->read.call);
}

/* Returns NULL if out of memory. */
static struct relay_reader *reader_open(struct relay *r)
{
	const struct node *node = r->o->node;
	struct relay_reader *reader = malloc(sizeof(*reader));

	if (!reader)
		return NULL;
	*reader = (struct relay_reader){ .read = { .call = { .box = r->o->box, .done = reader_done },
						   .account = &r->items[0]->queue->account,
						   .mailbox = r->items[0]->message.mailbox,
						   .lsn = r->items[0]->message.lsn },
					 .relay = r };
	reader->signing.seven_bit = r->items[0]->message.flags & QUEUE_EIGHT_BIT && !r->session.state.offers_eight_bit;
	reader->pending = mail_read_open(node->mail, &reader->read) == MAIL_PENDING;
	return reader;
}

/* Returns true if the next part of the body, or an error, is in reader->read. Otherwise reader_done() follows. */
static bool reader_fetch(struct relay_reader *reader)
{
	if (!reader->pending && !reader->fetched)
		reader->pending = mail_read_next(&reader->read) == MAIL_PENDING;
	reader->fetched = false;
	return !reader->pending;
}

/* ---- a message --------------------------------------------------------------------------------------------- */

/* The message cannot be read: it is damaged, or an operator has just removed it. Or else it cannot be signed. */
static void put_back(struct relay *r, int error, const char *unsigned_why)
{
	struct smtp_outcome outcomes[SMTP_CLIENT_RECIPIENTS] = {
		{ .fate = SMTP_FATE_LATER, .status = "4.3.0", .text = "the message cannot be read here" }
	};

	if (unsigned_why)
		snprintf(outcomes->text, sizeof(outcomes->text), "%s", unsigned_why);
	keel_log(KEEL_LOG_ERROR, unsigned_why ? unsigned_why : "cannot read a queued message", "entry",
		 KEEL_N(r->items[0]->number), "why", strerror(-error), NULL);
	for (size_t i = 1; i < r->n; i++)
		outcomes[i] = outcomes[0];
	/* A read uses every replica, but another node may have the key. */
	if (unsigned_why)
		delegation_settle(r->o, r->items, r->n, &(struct attempt){ outcomes[0], .need = relay_tls_need(r) },
				  DELEGATION_MESSAGE);
	else
		settle(r->o, r->items, outcomes, r->n, "");
	r->n = 0;
}

/* The message has not come as far as its envelope. */
static void prepare_fail(struct relay *r, int error)
{
	const struct signing_job *signing = &r->reader->signing;

	if (signing->has_crashed) {
		for (size_t i = 0; i < r->n; i++)
			poison_note(r->o, r->items[i]);
	} else if (error == -ECANCELED) {
		for (size_t i = 0; i < r->n; i++)
			dispatch_release(r->items[i], dispatch_now() + 1);
	} else {
		put_back(r, error, signing->why);
	}
	r->n = 0;
}

/* Otherwise, whoever breaks one node's connections could have the mail sent by a node that lacks the policy. */
static void needs_refuse(struct relay *r)
{
	for (size_t i = 0; i < r->n; i++)
		r->outcomes[i] =
			(struct smtp_outcome){ .fate = SMTP_FATE_LATER,
					       .status = "4.7.5",
					       .text = "the queue's owner demands more of TLS than this node" };
	settle(r->o, r->items, r->outcomes, r->n, "");
	r->n = 0;
}

/* An operator may have held or removed what waited for the next server. */
static void drop_withdrawn(struct relay *r)
{
	size_t left = 0;

	for (size_t i = 0; i < r->n; i++)
		if (item_is_withdrawn(r->items[i]))
			dispatch_release(r->items[i], dispatch_now());
		else
			r->items[left++] = r->items[i];
	r->n = left;
}

/* Signs the message. Returns an error, or 0 with the reader pending or ready. */
static int message_prepare(struct relay *r)
{
	struct relay_reader *reader = r->reader;

	if (reader->read.call.error)
		return reader->read.call.error;
	if (!reader->prepared) {
		reader->prepared = true;
		reader->pending = signing_start(r->o, &reader->signing, r->items[0], reader_resume, reader);
	}
	if (reader->pending)
		return 0;
	return reader->signing.error;
}

/* Takes what is due, opens and signs it. Called again when a call that was pending has ended. */
static void take_message(struct relay *r)
{
	drop_withdrawn(r);
	while (!r->reader || !r->reader->pending) {
		const int error = r->reader && r->n ? message_prepare(r) : 0;

		if (r->reader && r->n && !error)
			return;
		if (error)
			prepare_fail(r, error);
		relay_reader_close(&r->reader);
		/* Other mail starts at the best server, not at the one that a deferral has led to. */
		if (!r->n && !r->o->draining && !r->deferring_servers)
			r->n = dispatch_take(r->o, r->to, r->items);
		if (!r->n)
			return;
		if (!relay_meets_needs(r)) {
			needs_refuse(r);
			continue;
		}
		r->reader = reader_open(r);
		if (!r->reader)
			put_back(r, -ENOMEM, NULL);
	}
}

/* Octets that go out: an entry's size counts the fields that its reader would see in front. */
static uint64_t size_of(const struct item *item, const struct signing_job *signing)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer front = { 0 };
	const uint64_t added = signing->front.len + (uint64_t)signing->growth;

	message_front_append(&front, item->sender, item->recipient);
	return item->message.size > front.len ? item->message.size - front.len + added : 0;
}

/* Whether the relay should end although mail is due. */
static bool relay_yields(struct relay *r)
{
	struct destination *to = r->to;

	if (to->slow_until && to->relays - to->leaving > to->most) {
		to->leaving++;
		r->leaving = true;
		return true;
	}
	return r->messages++ >= TURN && r->o->relays_n >= r->rules->queue.connections;
}

/* The new author is in the sender's domain, so that SPF aligns. No account lends its address to a stranger's text. */
static void envelope_author_replace(struct session_envelope *envelope, const struct queue_entry *entry,
				    const char *hostname)
{
	const char *sender_domain = strrchr(entry->argument, '@');
	const char *alias_domain = entry->alias ? strrchr(entry->alias, '@') : NULL;
	const bool is_aligned = sender_domain && alias_domain && !strcasecmp(sender_domain, alias_domain);

	if (is_aligned && !entry->account && strlen(entry->alias) < sizeof(envelope->author))
		snprintf(envelope->author, sizeof(envelope->author), "%s", entry->alias);
	else
		snprintf(envelope->author, sizeof(envelope->author), "@%s",
			 sender_domain ? sender_domain + 1 : hostname);
	envelope->mail.sender = sender_domain ? entry->argument : "";
}

/* False: nothing is due, it is others' turn, or the message goes to the next server. */
bool relay_message_next(struct relay *r)
{
	const struct item *first;
	struct session_envelope envelope = { .mail.outcomes = r->outcomes };
	struct smtp_client_mail *mail = &envelope.mail;

	if (r->moving || r->leaving)
		return false;
	if (!r->reader && !r->n && relay_yields(r))
		return false;
	take_message(r);
	if (r->reader && r->reader->pending)
		return true;
	if (!r->n)
		return false;
	first = r->items[0];
	for (size_t i = 0; i < r->n; i++) {
		const struct item *item = r->items[i];

		envelope.recipients[i] = item->recipient;
		envelope.dsns[i] = (struct smtp_dsn){ .ret = queue_flags_ret(item->message.flags),
						      .notify = queue_flags_notify(item->message.flags),
						      .envid = item->entry.envid,
						      .orcpt = item->entry.orcpt };
	}
	mail->sender = first->entry.srs_sender ? first->entry.srs_sender : first->sender;
	if (destination_replaces_author(&first->entry, first->message.flags))
		envelope_author_replace(&envelope, &first->entry, r->rules->hostname);
	mail->n = r->n;
	/* The size after a conversion is unknown, and a server may cut off a message that exceeds the declared one. */
	if (!r->reader->signing.seven_bit && !*envelope.author)
		mail->size = size_of(first, &r->reader->signing);
	mail->eight_bit = first->message.flags & QUEUE_EIGHT_BIT && !r->reader->signing.seven_bit;
	mail->utf8 = first->message.flags & QUEUE_UTF8;
	envelope.seven_bit = r->reader->signing.seven_bit;
	relay_session_mail(&r->session, &envelope);
	return true;
}

void relay_body_begin(struct relay *r)
{
	const struct keel_buffer *front = &r->reader->signing.front;

	if (front->len)
		relay_session_send(&r->session, SESSION_FIELDS, front->data, front->len);
	r->sending = true;
	relay_body_send(r);
}

/* As much of the body as the session should hold. */
void relay_body_send(struct relay *r)
{
	while (r->sending && !r->reader->ended && relay_session_has_room(&r->session) && reader_fetch(r->reader)) {
		const struct mail_read *read = &r->reader->read;
		const int error = read->call.error;

		if (!error)
			relay_session_send(&r->session, SESSION_TEXT, read->data, read->len);
		if (!error && read->len)
			continue;
		if (!error) {
			r->reader->ended = true;
			r->reader->pending = claim_take(r->o, r->items, r->n, reader_resume, r->reader);
			break;
		}
		r->sending = false;
		relay_reader_close(&r->reader);
		/* without its dot the server forgets what it has */
		r->unreadable = true;
		relay_session_abandon(&r->session, "the message cannot be read here");
	}
	if (r->sending && r->reader->ended && !r->reader->pending)
		relay_body_end(r);
}
