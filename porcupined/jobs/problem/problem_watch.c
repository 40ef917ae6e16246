// SPDX-License-Identifier: GPL-2.0-or-later
/* Every node sends its findings and its copy of the list to the reporter, and gets the reporter's list in return. */
#include "porcupined/jobs/problem/problem_watch.h"

#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>

#include "porcupined/cluster/admin/cluster.h"
#include "porcupined/cluster/member/membership/settings.h"
#include "porcupined/jobs/problem/problem_assess.h"
#include "porcupined/jobs/problem/problem_node.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/problem/full.h"
#include "porcupined/node/recent_mail.h"
#include "tools/lib/keel/cleanup.h"

#define QUESTION "\tproblems "
#define CANDIDATES_MAX 5 /* that a node asks before it reports by itself */
#define TICK_MAX_MS 5000
#define TICK_MIN_MS 200
#define STALE_MS 120000
#define SETTLE_TICKS 3 /* for the other nodes' copies to reach a new reporter */
#define WARM_DELAYS 2  /* a node that has just started has not met its problems again */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct problem_state state;
static struct {
	bool is_reporter;
	unsigned rank;
	uint64_t started, updated; /* mail_now() */
} watch;

uint64_t problem_tick_ms(const struct rules *rules)
{
	return MAX(MIN((uint64_t)rules->problems.delay_ms / 8, TICK_MAX_MS), TICK_MIN_MS);
}

/* ---- between nodes ---- */

static json_t *list_encode(void)
{
	return json_pack("{s:I, s:o, s:o, s:s}", "checked", (json_int_t)state.list.checked, "pending",
			 problem_set_encode(&state.list.pending), "problems", problem_set_encode(&state.list.problems),
			 "outage", state.outage);
}

static void list_decode(json_t *message, struct problem_list *list)
{
	list->checked = MAX(json_integer_value(json_object_get(message, "checked")), 0);
	problem_set_decode(&list->pending, json_object_get(message, "pending"));
	problem_set_decode(&list->problems, json_object_get(message, "problems"));
}

static int text_append(const char *data, size_t len, void *out)
{
	return keel_buffer_append(out, data, len);
}

static void report_store(json_t *report)
{
	const char *name = json_string_value(json_object_get(report, "node"));

	if (!state.reports)
		state.reports = json_object();
	json_object_set_new(report, "received", json_integer((json_int_t)mail_now()));
	if (name)
		json_object_set_new(state.reports, name, json_deep_copy(report));
}

bool problem_watch_answer(const char *question, struct keel_buffer *answer)
{
	KEEL_CLEANUP(problem_list_exit) struct problem_list copy = { 0 };
	json_auto_t *message = NULL, *reply = NULL;

	if (strncmp(question, QUESTION, strlen(QUESTION)) != 0)
		return false;
	message = json_loads(question + strlen(QUESTION), 0, NULL);
	list_decode(message, &copy);
	pthread_mutex_lock(&lock);
	if (message && watch.is_reporter && mail_now() - watch.updated < PROBLEM_FRESH_MS) {
		report_store(json_object_get(message, "report"));
		problem_list_merge(&state.list, &copy.problems);
		problem_list_merge_pending(&state.list, &copy.pending);
		reply = list_encode();
	}
	pthread_mutex_unlock(&lock);
	if (reply)
		json_dump_callback(reply, text_append, answer, JSON_COMPACT);
	return true;
}

static bool reporter_ask(struct member *member, uint64_t node, json_t *report, unsigned rank)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer question = { 0 }, answer = { 0 };
	KEEL_CLEANUP(problem_list_exit) struct problem_list list = { 0 };
	json_auto_t *message = NULL, *reply = NULL;

	pthread_mutex_lock(&lock);
	message = list_encode();
	pthread_mutex_unlock(&lock);
	json_object_set(message, "report", report);
	keel_buffer_puts(&question, QUESTION);
	if (json_dump_callback(message, text_append, &question, JSON_COMPACT) || !keel_buffer_text(&question))
		return false;
	if (member_query_node(member, node, keel_buffer_text(&question), &answer) || !answer.len)
		return false;
	reply = json_loadb((const char *)answer.data, answer.len, 0, NULL);
	if (!reply)
		return false;
	list_decode(reply, &list);
	pthread_mutex_lock(&lock);
	/* This node may have sent a notice meanwhile. */
	problem_list_merge(&list, &state.list.problems);
	problem_list_copy(&state.list, &list);
	problem_text_copy(state.outage, sizeof(state.outage),
			  json_string_value(json_object_get(reply, "outage")) ?: "");
	json_decref(keel_take(state.reports));
	watch.is_reporter = false;
	watch.rank = rank;
	state.settled = watch.updated = mail_now();
	pthread_mutex_unlock(&lock);
	return true;
}

/* The reporter is the oldest node that answers. Returns false if that is this one. */
static bool reporter_follow(struct member *member, json_t *report)
{
	unsigned count = 0, rank = 0;
	KEEL_AUTO_FREE struct member_digest *rows = member_digests_get(member, &count);
	uint64_t candidates[CANDIDATES_MAX];

	for (unsigned i = 0; i < count && !rows[i].self; i++) {
		if (!rows[i].up)
			continue;
		if (rank < CANDIDATES_MAX)
			candidates[rank] = rows[i].node;
		rank++;
	}
	for (unsigned i = 0; i < MIN(rank, CANDIDATES_MAX); i++)
		if (reporter_ask(member, candidates[i], report, rank))
			return true;
	return false;
}

/* ---- the reporter ---- */

static void reporter_step(struct job_step *step, json_t *report)
{
	KEEL_CLEANUP(problem_set_exit) struct problem_set findings = { 0 };
	json_auto_t *status = cluster_status_json(step->node);

	if (!status)
		return;
	if (step->rules->problems.checks_domains)
		problem_domains_examine(&findings);
	problem_addresses_examine(&findings, &step->rules->problems);
	problem_quotas_examine(&findings, &step->rules->problems);
	pthread_mutex_lock(&lock);
	if (!watch.is_reporter)
		state.settled = mail_now() + SETTLE_TICKS * problem_tick_ms(step->rules);
	watch.is_reporter = true;
	watch.rank = 0;
	report_store(report);
	problem_assess(&state, step->rules, status, &findings);
	watch.updated = mail_now();
	pthread_mutex_unlock(&lock);
}

/* ---- the job ---- */

static json_t *report_build(struct job_step *step)
{
	KEEL_CLEANUP(problem_set_exit) struct problem_set findings = { 0 };
	struct mail *mail = step->node->mail;
	/* With one shard, every node follows the one queue. */
	const bool counts_queue = mail_shard_last(mail, 0) != STORE_BUCKETS - 1 || mail_owns_queue(mail);
	const int64_t delay_ms = step->rules->problems.delay_ms;
	bool is_warm;

	if (!watch.started)
		watch.started = mail_now();
	is_warm = mail_now() - watch.started >= WARM_DELAYS * (uint64_t)delay_ms;
	problem_node_examine(step->node, step->rules, &findings);
	return json_pack("{s:s, s:b, s:I, s:o, s:o, s:o*}", "node", cluster_options_get(step->node).name, "warm",
			 is_warm, "queued", (json_int_t)(counts_queue ? node_metric.queued : 0), "findings",
			 problem_set_encode(&findings), "results", recent_mail_report(delay_ms), "full",
			 recent_mail_report_full(delay_ms));
}

static enum job_outcome watch_step(struct job_step *step)
{
	json_auto_t *report = report_build(step);

	if (!report)
		return job_fail(step, "cannot describe this node's problems: out of memory");
	if (!step->node->member || !reporter_follow(step->node->member, report))
		reporter_step(step, report);
	return JOB_DONE;
}

const struct job_type problem_watch_job = { .name = "problems",
					    .summary = "Updates the list of problems.",
					    .interval_get = problem_tick_ms,
					    .step = watch_step };

/* ---- for the other jobs and the main thread ---- */

unsigned problem_watch_get(struct problem_list *list)
{
	unsigned rank = UINT_MAX;

	pthread_mutex_lock(&lock);
	problem_list_copy(list, &state.list);
	if (watch.updated && watch.updated >= state.settled && mail_now() - watch.updated < PROBLEM_FRESH_MS)
		rank = watch.rank;
	pthread_mutex_unlock(&lock);
	return rank;
}

bool problem_watch_is_reporter(void)
{
	bool is_reporter;

	pthread_mutex_lock(&lock);
	is_reporter = watch.is_reporter;
	pthread_mutex_unlock(&lock);
	return is_reporter;
}

void problem_watch_merge(const struct problem_set *problems)
{
	pthread_mutex_lock(&lock);
	problem_list_merge(&state.list, problems);
	pthread_mutex_unlock(&lock);
}

bool problem_watch_get_present(const struct node *node, struct problem_list *list)
{
	struct problem stale = { .kind = PROBLEM_LIST_STALE, .count = 1 };
	uint64_t updated, age;

	pthread_mutex_lock(&lock);
	problem_list_copy(list, &state.list);
	updated = watch.updated;
	pthread_mutex_unlock(&lock);
	age = mail_now() - (updated ?: node->restart_time);
	if (age < STALE_MS)
		return updated != 0;
	stale.since = stale.seen = list->checked;
	snprintf(stale.subject, sizeof(stale.subject), "%s", node->member_options->name);
	snprintf(stale.text, sizeof(stale.text), "the last update was %llu seconds ago",
		 (unsigned long long)age / 1000);
	for (size_t i = problem_set_size(&list->problems); i--;)
		if (problem_set_at(&list->problems, i)->kind == PROBLEM_LIST_STALE)
			problem_set_remove(&list->problems, i);
	problem_set_add(&list->problems, &stale);
	return true;
}

/* Requires the lock. A pending condition counts, since a monitor has a patience of its own. */
static const char *receiving_failure_find(const char *subject)
{
	const struct problem *problem = problem_set_find(&state.list.pending, PROBLEM_RECEIVING_FAILS, subject);

	if (!problem)
		problem = problem_set_find(&state.list.problems, PROBLEM_RECEIVING_FAILS, subject);
	return problem && problem_is_present(&state.list, problem) ? problem->text : NULL;
}

bool problem_watch_receiving_fails(const struct node *node, struct keel_buffer *text)
{
	const struct member_options self = cluster_options_get(node);
	const char *site, *own;

	pthread_mutex_lock(&lock);
	site = *state.outage ? state.outage : receiving_failure_find("");
	own = receiving_failure_find(self.name);
	if (site)
		keel_buffer_printf(text, "the site turns mail away: %s\n", site);
	else if (own)
		keel_buffer_printf(text, "this node turns mail away: %s\n", own);
	pthread_mutex_unlock(&lock);
	return site || own;
}

json_t *problem_watch_full_table_get(void)
{
	json_t *table = json_object(), *report;
	const char *name;

	pthread_mutex_lock(&lock);
	json_object_foreach(state.reports, name, report)
		full_table_merge(table, json_object_get(report, "full"));
	pthread_mutex_unlock(&lock);
	return table;
}

bool problem_watch_is_warm(const struct node *node)
{
	return mail_now() - node->restart_time >= WARM_DELAYS * (uint64_t)node->rules->problems.delay_ms;
}
