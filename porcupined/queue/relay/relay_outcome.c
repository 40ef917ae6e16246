// SPDX-License-Identifier: GPL-2.0-or-later
/* What a relay does with the outcomes of a transaction: settle them, start another one, or go to the next server. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/queue/claim.h"
#include "porcupined/queue/reach.h"
#include "porcupined/queue/relay/relay.h"

/* Servers that may defer a message in one attempt. Greylisting would otherwise cost a connection to each address. */
#define DEFERRING_SERVERS_MAX 3
#define PLAIN_SECONDS 600 /* without opportunistic TLS, after it has broken twice */

void relay_body_end(struct relay *r)
{
	const uint32_t chance = (uint32_t)random();
	bool claimed = true;

	r->sending = false;
	relay_reader_close(&r->reader);
	for (size_t i = 0; i < r->n; i++)
		claimed &= claim_allows(r->o, r->items[i]);
	if (claimed) {
		relay_session_send(&r->session, SESSION_DOT, NULL, 0);
		return;
	}
	/* The pause grows, since a store that refuses every claim would have the server get the body again and again. */
	for (size_t i = 0; i < r->n; i++) {
		struct item *item = r->items[i];

		dispatch_release(item, dispatch_now() + queue_pause(++item->claims_lost, CLAIM_RETRY_SECONDS,
								    r->rules->queue.retry_first, chance));
	}
	r->n = 0;
	r->progress = true; /* the server has not failed, so the relay does not go on to the next one */
	relay_session_abandon(&r->session, "the entry has changed, or cannot be claimed");
}

/* No server has decided on the recipient, because the connection is gone. */
static bool outcome_is_open(const struct relay *r, const struct smtp_outcome *outcome)
{
	const struct smtp_outcome *trouble = &r->session.state.trouble;

	if (trouble->fate == SMTP_FATE_OPEN || relay_session_is_in_doubt(&r->session) || r->unreadable)
		return false;
	/* A reply about the message itself counts, also one that came before the message was whole. */
	if (trouble->code && trouble->code != 421)
		return false;
	return outcome->fate == SMTP_FATE_LATER && !strcmp(outcome->text, trouble->text);
}

static bool outcome_is_deferral(const struct smtp_outcome *outcome)
{
	return outcome->fate == SMTP_FATE_LATER && outcome->code;
}

/*
 * A server that has not answered the final dot may have the message, so each further server may add a copy. But so does
 * each retry, and a filter that crashes on the message would keep it from ever arriving.
 */
static bool outcome_needs_next_server(const struct relay *r, const struct smtp_outcome *outcome)
{
	if (outcome_is_deferral(outcome))
		return true;
	return outcome->fate == SMTP_FATE_LATER && relay_session_is_in_doubt(&r->session) && !r->deferring_servers;
}

/* RFC 5321 4.5.3.1.10, RFC 3463 3.6. The same reply codes also stand for a full mailbox. */
static bool outcome_is_recipient_limit(const struct smtp_outcome *outcome)
{
	if (!outcome->code || outcome->fate == SMTP_FATE_TAKEN)
		return false;
	if (!strcmp(outcome->status + 1, ".5.3"))
		return true;
	return (outcome->code == 452 || outcome->code == 552) && strcmp(outcome->status + 1, ".2.2") != 0;
}

/* Congestion (RFC 3463 3.5), and a mail flood (IANA's registry of status codes). relay.c sees to 421. */
static bool outcome_is_rate_limit(const struct smtp_outcome *outcome)
{
	return outcome_is_deferral(outcome) &&
	       (!strcmp(outcome->status, "4.4.5") || !strcmp(outcome->status, "4.7.28"));
}

/* Each further transaction follows one that delivered to a recipient, so their number is bounded. */
static bool relay_hit_recipient_limit(const struct relay *r)
{
	bool taken = false, limited = false;

	for (size_t i = 0; i < r->n; i++) {
		taken |= r->outcomes[i].fate == SMTP_FATE_TAKEN;
		limited |= outcome_is_recipient_limit(&r->outcomes[i]);
	}
	return taken && limited;
}

static bool relay_has_next_server(const struct relay *r)
{
	const struct hosts *hosts = &r->hosts;

	if (r->o->draining || r->deferring_servers + 1 >= DEFERRING_SERVERS_MAX)
		return false;
	return hosts->address_at < hosts->addresses_n || hosts->at < hosts->n;
}

/* Keeps the replies of this server, in case no other one answers. */
static void relay_move_on(struct relay *r)
{
	for (size_t i = 0; i < r->n; i++)
		r->deferrals[i] = (struct relay_deferral){ r->items[i]->number, r->outcomes[i] };
	r->deferrals_n = r->n;
	strcpy(r->deferred_by, r->hosts.name);
	if (!r->deferring_servers)
		r->to->detours++;
	r->deferring_servers++;
	r->moving = true;
	dispatch_soon(r->o);
}

/*
 * The recipients that are not settled stay with the relay: in a cluster a released entry is not due until a claim has
 * been cleared, so it would miss the next server, and its back-off too.
 */
void relay_message_done(struct relay *r)
{
	const bool again = relay_hit_recipient_limit(r);
	const bool next_server = relay_has_next_server(r);
	const char *server = r->unreadable ? "" : r->hosts.name;
	struct item *items[SMTP_CLIENT_RECIPIENTS];
	struct smtp_outcome outcomes[SMTP_CLIENT_RECIPIENTS];
	bool deferred = false, rate_limited = false;
	size_t n = 0, left = 0;

	relay_reader_close(&r->reader);
	for (size_t i = 0; i < r->n; i++) {
		const struct smtp_outcome outcome = r->outcomes[i];
		bool stays = outcome_is_open(r, &outcome) || (again && outcome_is_recipient_limit(&outcome));

		rate_limited |= outcome_is_rate_limit(&outcome);
		r->answered |= outcome.code != 0;
		if (outcome.code)
			r->items[i]->is_suspect = false;
		if (!stays && next_server && outcome_needs_next_server(r, &outcome))
			stays = deferred = true;
		if (stays) {
			r->items[left] = r->items[i];
			r->outcomes[left++] = outcome;
		} else {
			items[n] = r->items[i];
			outcomes[n++] = outcome;
		}
	}
	r->n = left;
	r->dismissed = r->session.state.has_ended;
	r->throttled = r->session.state.trouble.code == 421;
	r->sending = r->unreadable = false;
	if (rate_limited)
		dispatch_slow_down(r->to);
	if (deferred && !again)
		relay_move_on(r);
	if (!n)
		return;
	if (!r->progress)
		dispatch_served(r->o, r->to);
	r->progress = true;
	if (outcomes[0].code)
		reach_note_result(r->to);
	settle(r->o, items, outcomes, n, server);
}

void relay_message_poisoned(struct relay *r)
{
	for (size_t i = 0; i < r->n; i++)
		poison_note(r->o, r->items[i]);
	r->n = 0;
	r->progress = true; /* as after a lost claim */
}

void relay_settle_deferred(struct relay *r)
{
	for (size_t i = 0, at = 0; i < r->n; i++) {
		/* Recipients may have left since, but the others keep their order. */
		while (at + 1 < r->deferrals_n && r->deferrals[at].number != r->items[i]->number)
			at++;
		assert(r->deferrals[at].number == r->items[i]->number);
		r->outcomes[i] = r->deferrals[at].outcome;
	}
	if (r->n)
		settle(r->o, r->items, r->outcomes, r->n, r->deferred_by);
	r->n = 0;
}

/* RFC 7435 3. One lost session may be a restart of the server, so only a later attempt gives TLS up. */
bool relay_fall_back(struct relay *r)
{
	const struct smtp_outcome *trouble = &r->session.state.trouble;
	const bool is_silent = r->session.state.has_ended || r->session.state.has_timed_out;
	const bool is_lost = is_silent && trouble->fate == SMTP_FATE_LATER && !trouble->code;

	if (r->needs_tls || r->has_implicit_tls || !r->session.state.has_tls)
		return false;
	if (r->answered)
		r->to->tls_broken = false;
	if (r->answered || !is_lost)
		return false;
	r->to->tls_broken = true;
	if (!r->may_fall_back)
		return false;
	r->to->plain_until = dispatch_now() + PLAIN_SECONDS;
	/* After the final dot, the message has had its attempt. */
	return !r->progress && !r->moving && !r->o->draining;
}
