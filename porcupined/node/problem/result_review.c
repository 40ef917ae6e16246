// SPDX-License-Identifier: GPL-2.0-or-later
/* Decides from the results of recent mail whether sending or receiving fails. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "porcupined/node/problem/result.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

#define RECENT_DELAYS 15 /* before the newest message, within which the others count */
#define RECENT_MIN 5     /* messages that count whatever their age, for a quiet site */
#define BEGIN_PERCENT 75
#define END_PERCENT 50 /* lower, so that a share near the threshold makes one problem */
#define FAILURES_MIN 4
#define PARTIES_MIN 3         /* fewer may well be at fault themselves */
#define FAILURES_ANY_PARTY 10 /* but a small site may send all its mail to one provider */
#define SUCCESSES_TO_END 3    /* in a row */

/* One cause makes one problem: the failures during one of these are its effect. */
static const struct {
	enum problem_kind effect, cause;
} causes[] = {
	{ PROBLEM_SENDING_FAILS, PROBLEM_RESOLVER_FAILING },     { PROBLEM_RECEIVING_FAILS, PROBLEM_NO_MAJORITY },
	{ PROBLEM_RECEIVING_FAILS, PROBLEM_SHARDS_UNAVAILABLE }, { PROBLEM_RECEIVING_FAILS, PROBLEM_TIEBREAKER_FULL },
	{ PROBLEM_RECEIVING_FAILS, PROBLEM_DISK_FULL },          { PROBLEM_RECEIVING_FAILS, PROBLEM_WRITES_FAIL },
	{ PROBLEM_RECEIVING_FAILS, PROBLEM_NODE_STALLED },       { PROBLEM_RECEIVING_FAILS, PROBLEM_OUT_OF_SERVICE },
	{ PROBLEM_RECEIVING_FAILS, PROBLEM_MILTER_DOWN },        { PROBLEM_RECEIVING_FAILS, PROBLEM_MILTER_FAILS },
	{ PROBLEM_RECEIVING_FAILS, PROBLEM_RESOLVER_FAILING },
};

/* The results of one path. */
struct sample {
	const struct result *rows[RESULTS_PER_PATH]; /* the newest message first */
	size_t n;
	size_t recent;                  /* the first rows, from which the share is taken */
	size_t failures, parties;       /* among those */
	const struct result *commonest; /* the newest failure with the commonest cause, or NULL */
	const struct result *hop_down;  /* the last failure if it is of that fate, or NULL */
	int64_t last_success, last_failure;
};

/* The times until which failures are accounted for. */
struct horizon {
	int64_t earlier;   /* by an earlier problem of the same name */
	int64_t explained; /* by a cause that has ended */
	bool has_cause;    /* one that lasts explains all failures */
	bool is_of_node;   /* the results are those of one node */
};

static struct horizon horizon_find(const struct result_review *review, const struct problem_set *findings,
				   enum problem_kind kind, const struct problem *listed)
{
	struct horizon horizon = { .earlier = listed ? MAX(listed->ended, listed->previous_ended) : 0 };

	for (size_t i = 0; i < KEEL_COUNT(causes); i++) {
		bool lasts = false;

		if (causes[i].effect != kind)
			continue;
		problem_set_foreach(findings, finding)
			lasts |= finding->kind == causes[i].cause;
		horizon.has_cause |= lasts;
		problem_set_foreach(&review->list->problems, problem)
			if (problem->kind == causes[i].cause && !lasts)
				horizon.explained = MAX(horizon.explained, problem->ended ?: problem->seen);
	}
	return horizon;
}

static bool horizon_covers(const struct horizon *horizon, const struct result *failure)
{
	if (failure->tried <= horizon->earlier)
		return true;
	/* A backup mail exchanger sees greylisting defer a message, but never sees the retry that succeeds. */
	if (horizon->is_of_node && failure->cause & RESULT_CAUSE_DEFERRED)
		return true;
	/* The causes only defer mail, so they must not hide that other mail is lost. */
	if (failure->kind == PROBLEM_RECEIVING_FAILS && failure->cause & RESULT_CAUSE_FINAL)
		return false;
	return horizon->has_cause || failure->tried <= horizon->explained;
}

static int result_compare(const void *a, const void *b)
{
	const struct result *one = *(const struct result *const *)a, *other = *(const struct result *const *)b;

	return (one->date < other->date) - (one->date > other->date);
}

static void sample_collect(struct sample *sample, const struct result_set *results, enum problem_kind kind,
			   const char *route, const struct horizon *horizon)
{
	for (size_t i = 0; i < result_set_size(results); i++) {
		const struct result *result = result_set_at(results, i);

		if (result->kind != kind || strcmp(result->route, route) != 0)
			continue;
		if (result->fate != RESULT_ACCEPTED && horizon_covers(horizon, result))
			continue;
		if (result->fate == RESULT_ACCEPTED)
			sample->last_success = MAX(sample->last_success, result->tried);
		else
			sample->last_failure = MAX(sample->last_failure, result->tried);
		keel_assert(sample->n < RESULTS_PER_PATH);
		sample->rows[sample->n++] = result;
	}
	for (size_t i = 0; i < sample->n; i++)
		if (sample->rows[i]->fate == RESULT_HOP_DOWN && sample->rows[i]->tried == sample->last_failure)
			sample->hop_down = sample->rows[i];
	qsort((void *)sample->rows, sample->n, sizeof(const struct result *), result_compare);
}

static size_t sample_failures_in_row(const struct sample *sample)
{
	size_t in_row = 0;

	while (in_row < sample->n && sample->rows[in_row]->fate != RESULT_ACCEPTED)
		in_row++;
	return in_row;
}

static void sample_count(struct sample *sample, int64_t delay)
{
	const size_t in_row = sample_failures_in_row(sample);
	size_t most = 0;

	sample->recent = MIN(sample->n, RECENT_MIN);
	while (sample->recent < sample->n &&
	       sample->rows[0]->date - sample->rows[sample->recent]->date <= RECENT_DELAYS * delay)
		sample->recent++;
	/* Only some senders count as failures, so the mail from before a fault would outnumber them for long. */
	if (in_row >= RECENT_MIN && sample->rows[0]->kind == PROBLEM_RECEIVING_FAILS)
		sample->recent = MIN(sample->recent, in_row);
	for (size_t i = 0; i < sample->recent; i++) {
		const struct result *failure = sample->rows[i];
		size_t same_cause = 0, same_party = 0;

		if (failure->fate == RESULT_ACCEPTED)
			continue;
		for (size_t k = i; k < sample->recent; k++) {
			if (sample->rows[k]->fate == RESULT_ACCEPTED)
				continue;
			same_cause += sample->rows[k]->cause == failure->cause;
			same_party += sample->rows[k]->party == failure->party;
		}
		sample->failures++;
		sample->parties += same_party == 1;
		if (same_cause > most) {
			most = same_cause;
			sample->commonest = failure;
		}
	}
}

static size_t sample_successes_in_row(const struct sample *sample)
{
	size_t successes = 0;

	for (size_t i = 0; i < sample->n; i++)
		successes += sample->rows[i]->tried > sample->last_failure;
	return successes;
}

/* Mistyped domains look like a blocked port, until a domain fails that has accepted mail, or many do. */
static bool sample_may_be_typing_errors(const struct sample *sample)
{
	const size_t in_row = sample_failures_in_row(sample);

	/* Without any success, nothing shows that the port has ever been open. */
	if (in_row == sample->n || in_row >= FAILURES_ANY_PARTY)
		return false;
	for (size_t i = 0; i < sample->recent; i++) {
		const struct result *failure = sample->rows[i];

		if (failure->fate == RESULT_ACCEPTED)
			continue;
		if (!failure->is_unanswered)
			return false;
		for (size_t k = 0; k < sample->n; k++)
			if (sample->rows[k]->fate == RESULT_ACCEPTED && sample->rows[k]->party == failure->party)
				return false;
	}
	return true;
}

static bool sample_is_failing(const struct sample *sample, bool is_open)
{
	/* After a repair, the share still has the failures from before it. */
	if (!sample->failures || sample_successes_in_row(sample) >= SUCCESSES_TO_END)
		return false;
	if (is_open)
		return sample->failures >= FAILURES_MIN && 100 * sample->failures >= END_PERCENT * sample->recent;
	if (100 * sample->failures < BEGIN_PERCENT * sample->recent || sample_may_be_typing_errors(sample))
		return false;
	return sample->failures >= (sample->parties >= PARTIES_MIN ? FAILURES_MIN : FAILURES_ANY_PARTY);
}

static void sample_describe(const struct sample *sample, char *text, size_t size)
{
	const size_t successes = sample_successes_in_row(sample);
	char progress[96] = "";

	if (successes)
		snprintf(progress, sizeof(progress), " (successes since: %zu; %d in a row end the problem)", successes,
			 SUCCESSES_TO_END);
	snprintf(text, size, "%zu of the last %zu messages have failed%s; the commonest answer: %s", sample->failures,
		 sample->recent, progress, sample->commonest->answer);
}

/* One path of the site, or of a node. */
struct scope {
	enum problem_kind kind;
	const char *route, *node; /* either may be "" */
	int64_t excused_until;
};

static void scope_review(const struct result_review *review, struct problem_set *findings, const struct scope *scope)
{
	const char *subject = *scope->node ? scope->node : scope->route;
	const struct problem *listed = problem_set_find(&review->list->problems, scope->kind, subject);
	const bool is_open = listed && !listed->ended;
	struct horizon horizon = horizon_find(review, findings, scope->kind, listed);
	struct sample sample = { 0 };
	char text[sizeof(listed->text)];

	horizon.earlier = MAX(horizon.earlier, scope->excused_until);
	horizon.is_of_node = *scope->node;
	sample_collect(&sample, review->results, scope->kind, scope->route, &horizon);
	sample_count(&sample, review->delay);
	if (sample.hop_down)
		snprintf(text, sizeof(text), "the next hop accepts no mail: %s", sample.hop_down->answer);
	else if (sample_is_failing(&sample, is_open))
		sample_describe(&sample, text, sizeof(text));
	/* A restart loses the results, and a site may be quiet. Neither shows that mail passes again. */
	else if (is_open && sample.last_success <= listed->since)
		memcpy(text, listed->text, sizeof(text));
	else
		return;
	problem_note(findings, scope->kind, subject, scope->node, "%s", text);
}

static void path_review(const struct result_review *review, struct problem_set *findings, enum problem_kind kind,
			const char *route)
{
	if (problem_set_find(findings, kind, route))
		return;
	/* A provider's problem lasts only as long as a node reports its verdict. */
	if (!strncmp(route, RESULT_PROVIDER, strlen(RESULT_PROVIDER)))
		return;
	/* Incoming mail has no route; such a subject is a node. */
	if (*route && (kind == PROBLEM_RECEIVING_FAILS || !review->route_exists(route, review->arg)))
		return;
	scope_review(review, findings, &(struct scope){ .kind = kind, .route = route, .node = "" });
}

void result_review_node(const struct result_review *review, struct problem_set *findings, const char *node,
			int64_t excused_until)
{
	const struct scope scope = {
		.kind = PROBLEM_RECEIVING_FAILS, .route = "", .node = node, .excused_until = excused_until
	};
	const struct problem *listed = problem_set_find(&review->list->problems, scope.kind, node);
	const bool is_open = listed && !listed->ended;

	if (is_open || !problem_set_find(findings, scope.kind, ""))
		scope_review(review, findings, &scope);
}

void result_review_outage(const struct result_review *review, const struct problem_set *findings, char *text,
			  size_t size)
{
	const enum problem_kind kind = PROBLEM_RECEIVING_FAILS;
	const struct problem *finding = problem_set_find(findings, kind, "");
	struct horizon horizon =
		horizon_find(review, findings, kind, problem_set_find(&review->list->problems, kind, ""));
	struct sample sample = { 0 };

	horizon.has_cause = false;
	sample_collect(&sample, review->results, kind, "", &horizon);
	sample_count(&sample, review->delay);
	if (sample_is_failing(&sample, false))
		sample_describe(&sample, text, size);
	else
		snprintf(text, size, "%s", finding ? finding->text : "");
}

static bool path_has_earlier_failure(const struct result_set *results, size_t index)
{
	const struct result *result = result_set_at(results, index);

	while (index--) {
		const struct result *other = result_set_at(results, index);

		if (other->fate != RESULT_ACCEPTED && other->kind == result->kind &&
		    !strcmp(other->route, result->route))
			return true;
	}
	return false;
}

/* While the whole site cannot send, the refusals of each provider are an effect of that. */
static void provider_review(const struct result_review *review, struct problem_set *findings,
			    const struct result *verdict)
{
	const struct problem *listed = problem_set_find(&review->list->problems, verdict->kind, verdict->route);
	const struct problem *site = problem_set_find(&review->list->problems, verdict->kind, "");
	const bool is_open = listed && !listed->ended;

	if (!is_open && problem_set_find(findings, verdict->kind, ""))
		return;
	if (!is_open && site && verdict->tried <= (site->ended ?: site->seen))
		return;
	problem_note(findings, verdict->kind, verdict->route, "",
		     "this provider refuses the site's messages; the last answer: %s", verdict->answer);
}

void result_review_run(const struct result_review *review, struct problem_set *findings)
{
	for (size_t i = 0; i < result_set_size(review->results); i++) {
		const struct result *result = result_set_at(review->results, i);

		if (result->fate != RESULT_ACCEPTED && !path_has_earlier_failure(review->results, i))
			path_review(review, findings, result->kind, result->route);
	}
	problem_set_foreach(&review->list->problems, problem)
		if (problem->kind == PROBLEM_SENDING_FAILS || problem->kind == PROBLEM_RECEIVING_FAILS)
			path_review(review, findings, problem->kind, problem->subject);
	for (size_t i = 0; i < result_set_size(review->results); i++)
		if (result_set_at(review->results, i)->fate == RESULT_BLOCKED)
			provider_review(review, findings, result_set_at(review->results, i));
}
