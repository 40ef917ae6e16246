// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/dvm-run/race.h"

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"

#define RACE_GRACE_MS 100    /* after the first answer, for the others' revocations */
#define RACE_REFUSAL_MS 3000 /* after a refusal, for a sign of life from the others */
#define RACE_STEP_MS 20

/* With several brokers each is also asked for its state, which tells one that hangs from one that verifies JARs. */
struct runner {
	struct link_request launch, state;
	bool running, has_state;
	enum race_outcome outcome;
	const char *cause;
};

bool race_matches(const json_t *request, const json_t *launch)
{
	char digest[WIRE_SHA256_SIZE];

	wire_launch_digest(request, digest);
	return !strcmp(wire_text(launch, "request"), digest);
}

static void runner_end(struct runner *runner, enum race_outcome outcome, const char *cause)
{
	runner->running = false;
	runner->outcome = outcome;
	runner->cause = cause;
}

static void runner_end_launch(struct runner *runner, const struct site *site, const json_t *request)
{
	const long status = runner->launch.status;
	WIRE_AUTO_JSON json_t *launch = NULL;

	if (!link_request_succeeded(&runner->launch)) {
		runner_end(runner, status / 100 == 4 && status != 429 ? RACE_REFUSED : RACE_DOWN,
			   link_request_cause(&runner->launch));
		return;
	}
	launch = site_unseal(site, &runner->launch.response, "launch");
	if (!launch)
		runner_end(runner, RACE_REFUSED, "the response is not signed with the certificate in the site file");
	else if (!race_matches(request, launch) || strcmp(wire_text(launch, "nonce"), wire_text(request, "nonce")) != 0)
		runner_end(runner, RACE_REFUSED, "the response belongs to another request");
	else
		runner_end(runner, RACE_ANSWERED, NULL);
}

static void runner_update(struct runner *runner, size_t broker, const struct race *race, struct view *view)
{
	const struct site *site = view->cache->site;

	if (!runner->running || runner->state.transfer)
		return;
	if (site->n > 1 && !runner->state.status) {
		runner_end(runner, RACE_DOWN, link_request_cause(&runner->state));
		return;
	}
	if (!runner->has_state && link_request_succeeded(&runner->state))
		view_update(view, broker, &runner->state.response);
	runner->has_state = true;
	if (!runner->launch.transfer)
		runner_end_launch(runner, site, race->request);
}

/* The first broker with the best outcome so far */
static size_t runners_best(const struct runner *runners, size_t n)
{
	size_t best = 0;

	for (size_t i = 1; i < n; i++)
		if (runners[i].outcome > runners[best].outcome)
			best = i;
	return best;
}

/* elapsed_ms counts from the best outcome. An earlier broker is preferred, since the cache has its files. */
static bool runners_need_time(const struct runner *runners, size_t n, uint64_t elapsed_ms)
{
	const size_t best = runners_best(runners, n);

	for (size_t i = 0; i < n; i++) {
		const bool silent = !runners[i].has_state;

		if (!runners[i].running)
			continue;
		if (runners[best].outcome == RACE_DOWN)
			return true;
		if (runners[best].outcome == RACE_REFUSED && (!silent || elapsed_ms < RACE_REFUSAL_MS))
			return true;
		if ((silent || i < best) && elapsed_ms < RACE_GRACE_MS)
			return true;
	}
	return false;
}

static void runners_run(struct runner *runners, const struct race *race, struct link *link, struct view *view)
{
	const size_t n = link->site->n;
	enum race_outcome outcome = RACE_DOWN;
	uint64_t since_ms = 0;

	do {
		const uint64_t now_ms = keel_clock_ms(CLOCK_MONOTONIC);

		for (size_t i = 0; i < n; i++) {
			runner_update(&runners[i], i, race, view);
			if (runners[i].outcome > outcome) {
				outcome = runners[i].outcome;
				since_ms = now_ms;
			}
		}
		if (!runners_need_time(runners, n, now_ms - since_ms))
			return;
	} while (link_wait(link, outcome == RACE_DOWN ? 1000 : RACE_STEP_MS));
}

/* A broker that refuses a launch may know of a revocation, which must also hold for later starts from the cache. */
static void state_refresh(struct link *link, struct view *view)
{
	KEEL_CLEANUP(link_request_exit) struct link_request request = { WIRE_PREFIX "state", NULL, RACE_SECONDS };

	if (link_run(link, &request))
		view_update(view, link->broker, &request.response);
}

enum race_outcome race_run(const struct race *race, struct link *link, struct view *view, struct keel_buffer *sealed,
			   struct keel_buffer *causes)
{
	const struct site *site = link->site;
	struct runner runners[SITE_BROKERS_MAX] = { 0 }, *best;

	for (size_t i = 0; i < site->n; i++) {
		if (race->excluded[i])
			continue;
		runners[i] = (struct runner){ .launch = { WIRE_PREFIX "launch", race->request,
							  race->cached ? RACE_SECONDS : 0 },
					      .state = { WIRE_PREFIX "state", NULL, RACE_SECONDS },
					      .running = true,
					      .cause = "no response" };
		if (site->n > 1)
			link_start(link, i, &runners[i].state);
		link_start(link, i, &runners[i].launch);
	}
	runners_run(runners, race, link, view);
	link->broker = runners_best(runners, site->n);
	best = &runners[link->broker];
	if (best->outcome == RACE_ANSWERED)
		keel_buffer_append(sealed, best->launch.response.data, best->launch.response.len);
	for (size_t i = 0; i < site->n; i++) {
		if (best->outcome != RACE_ANSWERED && !race->excluded[i])
			keel_buffer_printf(causes, "%s%s: %s", causes->len ? "; " : "", site->urls[i],
					   runners[i].cause);
		link_request_exit(&runners[i].launch);
		link_request_exit(&runners[i].state);
	}
	if (site->n == 1 && race->cached && best->launch.status / 100 > 2)
		state_refresh(link, view);
	return best->outcome;
}
