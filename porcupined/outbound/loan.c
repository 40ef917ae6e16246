// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/outbound/loan.h"

#include <stdlib.h>
#include <string.h>

#include "porcupined/outbound/borrow.h"
#include "porcupined/outbound/claim.h"
#include "porcupined/outbound/reach.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/container.h"

#define ENTRIES_MAX 500
#define ACTIVE_MAX 4 /* loans of a destination that only this node fails to reach; otherwise one */
#define POLL_FIRST_MS 10
#define POLL_MOST_MS 2000
#define EXPUNGE_SEEN_SECONDS 60 /* within which the watch reports an entry that the borrower has removed */

struct loan_entry {
	struct item *item;
	bool first; /* of the items of one transaction */
	enum borrow_state state;
	struct attempt *reply; /* of a server that has deferred it */
};

struct loan {
	TAILQ_ENTRY(loan) link;
	struct outbound *outbound;
	struct destination *to;
	struct attempt failure;
	enum loan_scope scope;
	struct event *timer;
	unsigned poll_ms;
	enum { LOAN_WAITING, LOAN_NEW, LOAN_LENT, LOAN_ENDED } phase;

	/* The worker's while the job runs. */
	struct keel_worker_job job;
	struct keel_buffer question, answer;
	uint64_t borrower; /* a node; before the first question, the one to prefer or 0 */
	unsigned turn;     /* selects among the others */
	bool answered;

	uint64_t incarnation; /* the borrower's */
	size_t n;
	struct loan_entry entries[ENTRIES_MAX];
};

static void loan_free(struct loan *loan)
{
	TAILQ_REMOVE(&loan->to->loans, loan, link);
	for (size_t i = 0; i < loan->n; i++)
		free(loan->entries[i].reply);
	keel_buffer_free(&loan->question);
	keel_buffer_free(&loan->answer);
	event_free(loan->timer);
	free(loan);
}

void loans_free(struct outbound *outbound)
{
	for (struct destination *to = TAILQ_FIRST(&outbound->destinations); to; to = TAILQ_NEXT(to, link)) {
		for (struct loan *loan = TAILQ_FIRST(&to->loans), *next; loan; loan = next) {
			next = TAILQ_NEXT(loan, link);
			loan_free(loan);
		}
	}
}

static void loan_schedule(struct loan *loan)
{
	evtimer_add(loan->timer,
		    (&(struct timeval){ loan->poll_ms / 1000, (suseconds_t)(loan->poll_ms % 1000) * 1000 }));
	loan->poll_ms = loan->poll_ms < POLL_MOST_MS / 2 ? 2 * loan->poll_ms : POLL_MOST_MS;
}

/* Loans go one at a time, so that a server which is down for all nodes gets one further connection for all its mail. */
static void loans_start(struct destination *to)
{
	unsigned left = to->reach.failure ? ACTIVE_MAX : 1;

	for (struct loan *loan = TAILQ_FIRST(&to->loans); loan && left; loan = TAILQ_NEXT(loan, link), left--)
		if (loan->phase == LOAN_WAITING && !evtimer_pending(loan->timer, NULL))
			loan_schedule(loan);
}

/* ---- the end ---- */

/* Settles the items of the transaction that begins at that entry. Returns the index of the next. */
static size_t transaction_settle(struct loan *loan, size_t at)
{
	struct item *items[SMTP_CLIENT_RECIPIENTS];
	struct smtp_outcome outcomes[SMTP_CLIENT_RECIPIENTS];
	const char *server = loan->failure.server;
	size_t n = 0;

	do {
		const struct loan_entry *entry = &loan->entries[at];

		if (entry->state == BORROW_SETTLED) {
			dispatch_release(entry->item, dispatch_now() + EXPUNGE_SEEN_SECONDS);
			continue;
		}
		if (!entry->reply && item_is_withdrawn(entry->item)) {
			dispatch_release(entry->item, dispatch_now());
			continue;
		}
		if (entry->reply)
			server = entry->reply->server;
		outcomes[n] = entry->reply ? entry->reply->outcome : loan->failure.outcome;
		items[n++] = entry->item;
	} while (++at < loan->n && !loan->entries[at].first);
	if (n)
		settle(loan->outbound, items, outcomes, n, server);
	return at;
}

static void loan_finish(struct loan *loan)
{
	struct destination *to = loan->to;
	bool served = false, failed = false;

	for (size_t i = 0; i < loan->n; i++) {
		served |= loan->entries[i].state == BORROW_SETTLED || loan->entries[i].reply;
		failed |= loan->entries[i].state == BORROW_FAILED;
	}
	if (served)
		reach_note_rescue(to, loan->borrower);
	else if (failed && loan->scope == LOAN_DESTINATION)
		reach_note_shared(loan->outbound, to);
	for (size_t at = 0; at < loan->n;)
		at = transaction_settle(loan, at);
	dispatch_soon(loan->outbound);
	loan_free(loan);
	loans_start(to);
}

/* ---- questions ---- */

static bool peer_is_asked(struct loan *loan, const struct queue_peer *peer)
{
	if (!peer->answers || !peers_ask(loan->outbound, peer->id, &loan->question, &loan->answer))
		return false;
	loan->borrower = peer->id;
	return true;
}

/* The last borrower comes first, since greylisting expects the same address. Nodes with failures of their own go last. */
static bool borrower_find(struct loan *loan)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	const struct queue_peer *peers;
	size_t n;

	if (!peers_list(loan->outbound, &list))
		return false;
	peers = queue_peers_get(&list, &n);
	for (size_t i = 0; i < n; i++)
		if (peers[i].id == loan->borrower && peer_is_asked(loan, &peers[i]))
			return true;
	for (size_t i = 0; i < 2 * n; i++) {
		const struct queue_peer *peer = &peers[(loan->turn + i) % n];

		if (peer->impaired == (i >= n) && peer_is_asked(loan, peer))
			return true;
	}
	return false;
}

static void loan_ask(struct keel_worker_job *job)
{
	struct loan *loan = KEEL_CONTAINER_OF(job, struct loan, job);

	if (loan->phase == LOAN_NEW)
		loan->answered = borrower_find(loan);
	else
		loan->answered = peers_ask(loan->outbound, loan->borrower, &loan->question, &loan->answer);
}

static void entry_update(struct loan_entry *entry, const struct borrow_result *result)
{
	entry->state = result->state;
	/* The borrower has no watch, so this node clears the claim as its own. */
	if (result->claimed_at) {
		entry->item->claimed_at = result->claimed_at;
		entry->item->clear_due = 0;
	}
	if (result->state != BORROW_DEFERRED)
		return;
	entry->reply = malloc(sizeof(*entry->reply));
	if (entry->reply)
		*entry->reply = result->reply;
}

/* Returns whether the borrower is still at work. */
static bool answer_take(struct loan *loan)
{
	struct keel_cursor in;
	uint64_t incarnation;
	bool open = false;

	keel_cursor_init(&in, loan->answer.data, loan->answer.len);
	incarnation = keel_cursor_le64(&in);
	/* A borrower that has restarted knows no entry, which would read as settled. */
	if (loan->phase == LOAN_LENT && incarnation != loan->incarnation)
		return false;
	loan->incarnation = incarnation;
	for (size_t i = 0; i < loan->n; i++) {
		struct borrow_result result;

		if (loan->entries[i].state != BORROW_OPEN)
			continue;
		if (!borrow_result_decode(&in, &result))
			return false;
		entry_update(&loan->entries[i], &result);
		open |= result.state == BORROW_OPEN;
	}
	return open;
}

static void loan_asked(struct keel_worker_job *job)
{
	struct loan *loan = KEEL_CONTAINER_OF(job, struct loan, job);

	if (loan->outbound->halted)
		return;
	/* A borrower that has gone silent may still send. The claim keeps that from repeating a later attempt. */
	loan->phase = loan->answered && answer_take(loan) ? LOAN_LENT : LOAN_ENDED;
	if (loan->phase == LOAN_ENDED)
		loan->poll_ms = 0;
	loan_schedule(loan);
}

/* Returns whether loan_asked() follows. */
static bool question_send(struct loan *loan)
{
	const bool lends = loan->phase == LOAN_NEW;

	keel_buffer_clear(&loan->question);
	keel_buffer_putc(&loan->question, lends ? PEERS_LEND : PEERS_RESULTS);
	for (size_t i = 0; i < loan->n; i++) {
		struct loan_entry *entry = &loan->entries[i];

		/* The loan may have waited for others. */
		if (lends && item_is_withdrawn(entry->item))
			entry->state = BORROW_UNTRIED;
		if (entry->state != BORROW_OPEN)
			continue;
		if (lends)
			borrow_entry_encode(entry->item, loan->failure.need, &loan->question);
		else
			keel_buffer_le64(&loan->question, entry->item->number);
	}
	loan->job = (struct keel_worker_job){ .run = loan_ask, .done = loan_asked };
	return peers_submit(loan->outbound, &loan->job);
}

static void loan_step(evutil_socket_t fd, short what, void *arg)
{
	struct loan *loan = arg;

	if (loan->phase == LOAN_WAITING) {
		loan->phase = reach_is_shared(loan->to) ? LOAN_ENDED : LOAN_NEW;
		loan->borrower = loan->to->reach.borrower;
		loan->turn = loan->to->reach.turn;
	}
	if (loan->phase != LOAN_ENDED && question_send(loan))
		return;
	loan->phase = LOAN_ENDED;
	if (loan->outbound->settling < DISPATCH_SETTLING_MAX) {
		loan_finish(loan);
		return;
	}
	loan->poll_ms = POLL_MOST_MS;
	loan_schedule(loan);
}

/* ---- the beginning ---- */

static bool loan_takes(const struct loan *loan, size_t n, const struct attempt *failure, enum loan_scope scope)
{
	if (loan->phase != LOAN_WAITING || loan->n + n > ENTRIES_MAX)
		return false;
	if (memcmp(&loan->failure.need, &failure->need, sizeof(failure->need)) != 0)
		return false;
	return loan->scope == scope && !strcmp(loan->failure.outcome.text, failure->outcome.text);
}

/* Returns a loan with room for the items, or NULL if out of memory. */
static struct loan *loan_get(struct outbound *outbound, struct destination *to, size_t n, const struct attempt *failure,
			     enum loan_scope scope)
{
	struct loan *loan = TAILQ_LAST(&to->loans, loan_list);

	if (loan && loan_takes(loan, n, failure, scope))
		return loan;
	loan = calloc(1, sizeof(*loan));
	if (!loan)
		return NULL;
	loan->timer = evtimer_new(outbound->base, loan_step, loan);
	if (!loan->timer) {
		free(loan);
		return NULL;
	}
	loan->outbound = outbound;
	loan->to = to;
	loan->failure = *failure;
	loan->scope = scope;
	loan->poll_ms = POLL_FIRST_MS;
	TAILQ_INSERT_TAIL(&to->loans, loan, link);
	return loan;
}

static bool items_may_be_lent(const struct outbound *outbound, struct item *const *items, size_t n)
{
	if (!outbound->replicated || outbound->draining)
		return false;
	if (items[0]->queue->borrowed || reach_is_shared(items[0]->to))
		return false;
	/* After a final dot the message may have arrived, and the borrower could not claim it anyway. */
	for (size_t i = 0; i < n; i++)
		if (claim_is_own(items[i]))
			return false;
	return true;
}

void loan_settle(struct outbound *outbound, struct item **items, size_t n, const struct attempt *failure,
		 enum loan_scope scope)
{
	struct smtp_outcome outcomes[SMTP_CLIENT_RECIPIENTS];
	struct loan *loan = NULL;

	if (outcome_may_be_local(&failure->outcome) && items_may_be_lent(outbound, items, n))
		loan = loan_get(outbound, items[0]->to, n, failure, scope);
	if (loan) {
		for (size_t i = 0; i < n; i++)
			loan->entries[loan->n++] = (struct loan_entry){ .item = items[i], .first = !i };
		loans_start(loan->to);
		return;
	}
	for (size_t i = 0; i < n; i++)
		outcomes[i] = failure->outcome;
	settle(outbound, items, outcomes, n, failure->server);
}
