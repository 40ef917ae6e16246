// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/queue/delegation.h"

#include <stdlib.h>
#include <string.h>

#include "porcupined/queue/claim.h"
#include "porcupined/queue/delegate.h"
#include "porcupined/queue/reach.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

#define ENTRIES_MAX 500
#define ACTIVE_MAX 4      /* delegations of a destination that only this node fails to reach; otherwise one */
#define ATTEMPTS_PAUSED 2 /* after which a server that defers every session hears from another node */
#define POLL_FIRST_MS 10
#define POLL_MOST_MS 2000
#define EXPUNGE_SEEN_SECONDS 60 /* within which the watch reports an entry that the delegate has removed */

struct delegation_entry {
	struct item *item;
	bool first; /* of the items of one transaction */
	enum delegate_state state;
	struct attempt *reply; /* with which the delegate has deferred it */
};

struct delegation {
	TAILQ_ENTRY(delegation) link;
	struct outbound *outbound;
	struct destination *to;
	struct attempt failure;
	enum delegation_scope scope;
	struct event *timer;
	unsigned poll_ms;
	enum { DELEGATION_WAITING, DELEGATION_NEW, DELEGATION_OPEN, DELEGATION_ENDED } phase;

	/* The worker's while the job runs. */
	struct keel_worker_job job;
	struct keel_buffer question, answer;
	uint64_t delegate; /* a node; before the first question, the one to prefer or 0 */
	unsigned turn;     /* selects among the others */
	bool answered;

	uint64_t incarnation; /* the delegate's */
	size_t n;
	struct delegation_entry entries[ENTRIES_MAX];
};

static void delegation_free(struct delegation *delegation)
{
	TAILQ_REMOVE(&delegation->to->delegations, delegation, link);
	for (size_t i = 0; i < delegation->n; i++)
		free(delegation->entries[i].reply);
	keel_buffer_free(&delegation->question);
	keel_buffer_free(&delegation->answer);
	event_free(delegation->timer);
	free(delegation);
}

void delegations_free(struct outbound *outbound)
{
	for (struct destination *to = TAILQ_FIRST(&outbound->destinations); to; to = TAILQ_NEXT(to, link)) {
		for (struct delegation *delegation = TAILQ_FIRST(&to->delegations), *next; delegation;
		     delegation = next) {
			next = TAILQ_NEXT(delegation, link);
			delegation_free(delegation);
		}
	}
}

static void delegation_schedule(struct delegation *delegation)
{
	evtimer_add(delegation->timer, (&(struct timeval){ delegation->poll_ms / 1000,
							   (suseconds_t)(delegation->poll_ms % 1000) * 1000 }));
	delegation->poll_ms = delegation->poll_ms < POLL_MOST_MS / 2 ? 2 * delegation->poll_ms : POLL_MOST_MS;
}

/* One at a time, so that a server which is down for all nodes gets one further connection for all its mail. */
static void delegations_start(struct destination *to)
{
	unsigned left = to->reach.failure ? ACTIVE_MAX : 1;

	for (struct delegation *delegation = TAILQ_FIRST(&to->delegations); delegation && left;
	     delegation = TAILQ_NEXT(delegation, link), left--)
		if (delegation->phase == DELEGATION_WAITING && !evtimer_pending(delegation->timer, NULL))
			delegation_schedule(delegation);
}

/* ---- the end ---- */

/* Settles the items of the transaction that begins at that entry. Returns the index of the next. */
static size_t transaction_settle(struct delegation *delegation, size_t at)
{
	struct item *items[SMTP_CLIENT_RECIPIENTS];
	struct smtp_outcome outcomes[SMTP_CLIENT_RECIPIENTS];
	const char *server = delegation->failure.server;
	size_t n = 0;

	do {
		const struct delegation_entry *entry = &delegation->entries[at];

		if (entry->state == DELEGATE_SETTLED) {
			dispatch_release(entry->item, dispatch_now() + EXPUNGE_SEEN_SECONDS);
			continue;
		}
		if (!entry->reply && item_is_withdrawn(entry->item)) {
			dispatch_release(entry->item, dispatch_now());
			continue;
		}
		if (entry->reply)
			server = entry->reply->server;
		outcomes[n] = entry->reply ? entry->reply->outcome : delegation->failure.outcome;
		items[n++] = entry->item;
	} while (++at < delegation->n && !delegation->entries[at].first);
	if (n)
		settle(delegation->outbound, items, outcomes, n, server);
	return at;
}

static void delegation_finish(struct delegation *delegation)
{
	struct destination *to = delegation->to;
	bool served = false, failed = false;

	for (size_t i = 0; i < delegation->n; i++) {
		const struct delegation_entry *entry = &delegation->entries[i];
		const bool answered = entry->reply && entry->reply->outcome.code;
		const bool same = answered && entry->reply->outcome.code == delegation->failure.outcome.code;

		served |= entry->state == DELEGATE_SETTLED || (answered && !same);
		failed |= entry->state == DELEGATE_FAILED || same;
	}
	if (served)
		reach_note_rescue(to, delegation->delegate);
	else if (failed && delegation->scope == DELEGATION_DESTINATION)
		reach_note_shared(delegation->outbound, to);
	for (size_t at = 0; at < delegation->n;)
		at = transaction_settle(delegation, at);
	dispatch_soon(delegation->outbound);
	delegation_free(delegation);
	delegations_start(to);
}

/* ---- questions ---- */

static bool peer_is_asked(struct delegation *delegation, const struct queue_peer *peer)
{
	if (!peer->answers || !peers_ask(delegation->outbound, peer->id, &delegation->question, &delegation->answer))
		return false;
	delegation->delegate = peer->id;
	return true;
}

/* The last delegate comes first, since greylisting expects the same address. Impaired nodes go last. */
static bool delegate_find(struct delegation *delegation)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	const struct queue_peer *peers;
	size_t n;

	if (!peers_list(delegation->outbound, &list))
		return false;
	peers = queue_peers_get(&list, &n);
	for (size_t i = 0; i < n; i++)
		if (peers[i].id == delegation->delegate && peer_is_asked(delegation, &peers[i]))
			return true;
	for (size_t i = 0; i < 2 * n; i++) {
		const struct queue_peer *peer = &peers[(delegation->turn + i) % n];

		if (peer->impaired == (i >= n) && peer_is_asked(delegation, peer))
			return true;
	}
	return false;
}

static void delegation_ask(struct keel_worker_job *job)
{
	struct delegation *delegation = KEEL_CONTAINER_OF(job, struct delegation, job);

	if (delegation->phase == DELEGATION_NEW)
		delegation->answered = delegate_find(delegation);
	else
		delegation->answered = peers_ask(delegation->outbound, delegation->delegate, &delegation->question,
						 &delegation->answer);
}

static void entry_update(struct delegation_entry *entry, const struct delegate_result *result,
			 const struct attempt *failure)
{
	entry->state = result->state;
	/* The delegate has no watch, so this node clears the claim as its own. */
	if (result->claimed_at) {
		entry->item->claimed_at = result->claimed_at;
		entry->item->clear_due = 0;
	}
	if (result->state != DELEGATE_DEFERRED)
		return;
	/* Without a server's reply, the delegate's outcome only keeps this node from a bounce. */
	if (result->reply.outcome.code / 100 != 4 && failure->outcome.fate != SMTP_FATE_REFUSED) {
		entry->state = DELEGATE_FAILED;
		return;
	}
	entry->reply = malloc(sizeof(*entry->reply));
	if (entry->reply)
		*entry->reply = result->reply;
}

/* Returns whether the delegate is still at work. */
static bool answer_take(struct delegation *delegation)
{
	struct keel_cursor in;
	uint64_t incarnation;
	bool open = false;

	keel_cursor_init(&in, delegation->answer.data, delegation->answer.len);
	incarnation = keel_cursor_le64(&in);
	/* A delegate that has restarted knows no entry, which would read as settled. */
	if (delegation->phase == DELEGATION_OPEN && incarnation != delegation->incarnation)
		return false;
	delegation->incarnation = incarnation;
	for (size_t i = 0; i < delegation->n; i++) {
		struct delegate_result result;

		if (delegation->entries[i].state != DELEGATE_OPEN)
			continue;
		if (!delegate_result_decode(&in, &result))
			return false;
		entry_update(&delegation->entries[i], &result, &delegation->failure);
		open |= result.state == DELEGATE_OPEN;
	}
	return open;
}

static void delegation_asked(struct keel_worker_job *job)
{
	struct delegation *delegation = KEEL_CONTAINER_OF(job, struct delegation, job);

	if (delegation->outbound->halted)
		return;
	/* A delegate that has gone silent may still send. The claim keeps that from repeating a later attempt. */
	delegation->phase = delegation->answered && answer_take(delegation) ? DELEGATION_OPEN : DELEGATION_ENDED;
	if (delegation->phase == DELEGATION_ENDED)
		delegation->poll_ms = 0;
	delegation_schedule(delegation);
}

/* Returns whether delegation_asked() follows. */
static bool question_send(struct delegation *delegation)
{
	const bool is_new = delegation->phase == DELEGATION_NEW;

	keel_buffer_clear(&delegation->question);
	keel_buffer_putc(&delegation->question, is_new ? PEERS_DELEGATE : PEERS_RESULTS);
	for (size_t i = 0; i < delegation->n; i++) {
		struct delegation_entry *entry = &delegation->entries[i];

		/* The delegation may have waited for others. */
		if (is_new && item_is_withdrawn(entry->item))
			entry->state = DELEGATE_UNTRIED;
		if (entry->state != DELEGATE_OPEN)
			continue;
		if (is_new)
			delegate_entry_encode(entry->item, delegation->failure.need, &delegation->question);
		else
			keel_buffer_le64(&delegation->question, entry->item->number);
	}
	delegation->job = (struct keel_worker_job){ .run = delegation_ask, .done = delegation_asked };
	return peers_submit(delegation->outbound, &delegation->job);
}

static void delegation_step(evutil_socket_t fd, short what, void *arg)
{
	struct delegation *delegation = arg;

	if (delegation->phase == DELEGATION_WAITING) {
		delegation->phase = reach_is_shared(delegation->to) ? DELEGATION_ENDED : DELEGATION_NEW;
		delegation->delegate = delegation->to->reach.delegate;
		delegation->turn = delegation->to->reach.turn;
	}
	if (delegation->phase != DELEGATION_ENDED && question_send(delegation))
		return;
	delegation->phase = DELEGATION_ENDED;
	if (delegation->outbound->settling < DISPATCH_SETTLING_MAX) {
		delegation_finish(delegation);
		return;
	}
	delegation->poll_ms = POLL_MOST_MS;
	delegation_schedule(delegation);
}

/* ---- the beginning ---- */

static bool delegation_takes(const struct delegation *delegation, size_t n, const struct attempt *failure,
			     enum delegation_scope scope)
{
	if (delegation->phase != DELEGATION_WAITING || delegation->n + n > ENTRIES_MAX)
		return false;
	if (memcmp(&delegation->failure.need, &failure->need, sizeof(failure->need)) != 0)
		return false;
	return delegation->scope == scope && !strcmp(delegation->failure.outcome.text, failure->outcome.text);
}

/* Returns a delegation with room for the items, or NULL if out of memory. */
static struct delegation *delegation_get(struct outbound *outbound, struct destination *to, size_t n,
					 const struct attempt *failure, enum delegation_scope scope)
{
	struct delegation *delegation = TAILQ_LAST(&to->delegations, delegation_list);

	if (delegation && delegation_takes(delegation, n, failure, scope))
		return delegation;
	delegation = calloc(1, sizeof(*delegation));
	if (!delegation)
		return NULL;
	delegation->timer = evtimer_new(outbound->base, delegation_step, delegation);
	if (!delegation->timer) {
		free(delegation);
		return NULL;
	}
	delegation->outbound = outbound;
	delegation->to = to;
	delegation->failure = *failure;
	delegation->scope = scope;
	delegation->poll_ms = POLL_FIRST_MS;
	TAILQ_INSERT_TAIL(&to->delegations, delegation, link);
	return delegation;
}

static bool items_may_be_delegated(const struct outbound *outbound, struct item *const *items, size_t n)
{
	if (!outbound->replicated || outbound->draining)
		return false;
	if (items[0]->queue->delegated || reach_is_shared(items[0]->to))
		return false;
	/* After a final dot the message may have arrived, and the delegate could not claim it anyway. */
	for (size_t i = 0; i < n; i++)
		if (claim_is_own(items[i]))
			return false;
	return true;
}

/* A 4yz reply asks for a pause, from any address. If no session ever begins, it may be meant for this node alone. */
static bool failure_may_be_delegated(const struct attempt *failure, enum delegation_scope scope,
				     const struct item *item)
{
	if (!outcome_may_be_local(&failure->outcome))
		return false;
	if (failure->outcome.fate == SMTP_FATE_REFUSED)
		return scope == DELEGATION_DESTINATION;
	if (failure->outcome.code / 100 != 4)
		return true;
	return scope == DELEGATION_DESTINATION && (item->attempts >= ATTEMPTS_PAUSED || item->to->reach.failure);
}

void delegation_settle(struct outbound *outbound, struct item **items, size_t n, const struct attempt *failure,
		       enum delegation_scope scope)
{
	struct smtp_outcome outcomes[SMTP_CLIENT_RECIPIENTS];
	struct delegation *delegation = NULL;

	if (failure_may_be_delegated(failure, scope, items[0]) && items_may_be_delegated(outbound, items, n))
		delegation = delegation_get(outbound, items[0]->to, n, failure, scope);
	if (delegation) {
		for (size_t i = 0; i < n; i++)
			delegation->entries[delegation->n++] =
				(struct delegation_entry){ .item = items[i], .first = !i };
		delegations_start(delegation->to);
		return;
	}
	for (size_t i = 0; i < n; i++)
		outcomes[i] = failure->outcome;
	settle(outbound, items, outcomes, n, failure->server);
}
