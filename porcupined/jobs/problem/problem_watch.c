// SPDX-License-Identifier: GPL-2.0-or-later
/* Every node sends its findings and its copy of the list to the reporter, and gets the reporter's list in return. */
#include "porcupined/jobs/problem/problem_watch.h"

#include <limits.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/param.h>

#include "porcupined/cluster/admin/cluster.h"
#include "porcupined/cluster/member/membership/settings.h"
#include "porcupined/jobs/problem/problem_node.h"
#include "porcupined/node/metrics.h"
#include "porcupined/node/problem/cluster.h"
#include "porcupined/node/problem/full.h"
#include "porcupined/node/recent_mail.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"

#define QUESTION "\tproblems "
#define FIRST_VERSION 10 /* an older node would search its trace for the question */
#define CANDIDATES_MAX 5 /* that a node asks before it reports by itself */
#define TICK_MAX_MS 5000
#define TICK_MIN_MS 200
#define FRESH_MS 30000 /* of a node's findings, and of the list that a reporter gives out */
#define STALE_MS 120000
#define SETTLE_TICKS 3 /* for the other nodes' copies to reach a new reporter */
#define WARM_DELAYS 2  /* a node that has just started has not met its problems again */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
	struct problem_list list;
	json_t *reports;        /* of a reporter, by node */
	char outage[512];       /* see result_review_outage() */
	int64_t shared_failure; /* of a reporter: when incoming mail last failed on several nodes; Unix milliseconds */
	bool is_reporter;
	unsigned rank;
	uint64_t started, updated, settled; /* mail_now() */
} watch;

struct assessment {
	struct problem_set findings;
	struct result_set results;
	int64_t now; /* Unix milliseconds */
	json_t *status;
	json_t *known; /* the nodes whose findings are complete */
	const struct rules *rules;
};

uint64_t problem_tick_ms(const struct rules *rules)
{
	return MAX(MIN((uint64_t)rules->problems.delay_ms / 8, TICK_MAX_MS), TICK_MIN_MS);
}

/* ---- between nodes ---- */

static json_t *list_encode(void)
{
	return json_pack("{s:I, s:o, s:o, s:s}", "checked", (json_int_t)watch.list.checked, "pending",
			 problem_set_encode(&watch.list.pending), "problems", problem_set_encode(&watch.list.problems),
			 "outage", watch.outage);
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

	if (!watch.reports)
		watch.reports = json_object();
	json_object_set_new(report, "received", json_integer((json_int_t)mail_now()));
	if (name)
		json_object_set_new(watch.reports, name, json_deep_copy(report));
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
	if (message && watch.is_reporter && mail_now() - watch.updated < FRESH_MS) {
		report_store(json_object_get(message, "report"));
		problem_list_merge(&watch.list, &copy.problems);
		problem_list_merge_pending(&watch.list, &copy.pending);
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
	problem_list_merge(&list, &watch.list.problems);
	problem_list_copy(&watch.list, &list);
	problem_text_copy(watch.outage, sizeof(watch.outage),
			  json_string_value(json_object_get(reply, "outage")) ?: "");
	json_decref(keel_take(watch.reports));
	watch.is_reporter = false;
	watch.rank = rank;
	watch.settled = watch.updated = mail_now();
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
		if (!rows[i].up || rows[i].version < FIRST_VERSION)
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

static void report_results_read(const struct assessment *assessment, json_t *report, struct result_set *results)
{
	const int64_t age = (int64_t)mail_now() - json_integer_value(json_object_get(report, "received"));

	result_set_decode(results, json_object_get(report, "results"), assessment->now - age);
}

static void report_apply(struct assessment *assessment, json_t *report, uint64_t *queued)
{
	KEEL_CLEANUP(problem_set_exit) struct problem_set findings = { 0 };

	report_results_read(assessment, report, &assessment->results);
	problem_set_decode(&findings, json_object_get(report, "findings"));
	problem_set_foreach(&findings, finding)
		problem_note(&assessment->findings, finding->kind, finding->subject, finding->node, "%s",
			     finding->text);
	*queued += (uint64_t)json_integer_value(json_object_get(report, "queued"));
	if (json_is_true(json_object_get(report, "warm")))
		json_object_set_new(assessment->known, json_string_value(json_object_get(report, "node")), json_true());
}

static void reports_apply(struct assessment *assessment)
{
	uint64_t queued = 0;
	const char *name;
	json_t *report;
	void *next;

	json_object_foreach_safe(watch.reports, next, name, report) {
		if (mail_now() - (uint64_t)json_integer_value(json_object_get(report, "received")) >= FRESH_MS)
			json_object_del(watch.reports, name);
		else
			report_apply(assessment, report, &queued);
	}
	if (queued > assessment->rules->problems.queue_recipients)
		problem_note(&assessment->findings, PROBLEM_QUEUE_LARGE, "", "",
			     "%llu recipients are queued, which is above problems.queue_recipients",
			     (unsigned long long)queued);
}

static void silent_nodes_note(struct assessment *assessment)
{
	json_t *node;
	size_t i;

	if (mail_now() < watch.settled || problem_node_is_isolated(assessment->status))
		return;
	json_array_foreach(json_object_get(assessment->status, "nodes"), i, node) {
		const char *name = json_string_value(json_object_get(node, "name")) ?: "";
		const bool takes_part = json_integer_value(json_object_get(node, "version")) >= FIRST_VERSION;
		const bool serves = json_is_true(json_object_get(node, "up")) &&
				    !json_is_true(json_object_get(node, "out_of_service"));

		if (takes_part && serves && !json_object_get(watch.reports, name))
			problem_note(&assessment->findings, PROBLEM_LIST_STALE, name, "",
				     "the node is up, but does not report its problems");
	}
}

static bool node_is_unknown(const struct assessment *assessment, const char *name)
{
	json_t *node;
	size_t i;

	if (json_object_get(assessment->known, name))
		return false;
	if (json_object_get(watch.reports, name))
		return true;
	json_array_foreach(json_object_get(assessment->status, "nodes"), i, node)
		if (!strcmp(json_string_value(json_object_get(node, "name")) ?: "", name))
			return true;
	return false;
}

static bool problem_is_unknown(const struct problem *problem, void *arg)
{
	const struct assessment *assessment = arg;
	const char *self = json_string_value(json_object_get(assessment->status, "name")) ?: "";

	if (problem_rules_ignore(&assessment->rules->problems, problem->kind, problem->subject))
		return false;
	if (problem_types[problem->kind].scope == PROBLEM_DOMAIN)
		return assessment->rules->problems.checks_domains && problem_domain_is_unknown(problem->subject);
	if (problem_types[problem->kind].scope == PROBLEM_ADDRESS)
		return problem_addresses_are_unknown();
	if (problem_node_is_isolated(assessment->status) && strcmp(problem->node, self) != 0)
		return true;
	if (problem->kind == PROBLEM_CLUSTER_UNHEALTHY)
		return !json_is_true(json_object_get(assessment->status, "healthy"));
	if (problem->kind == PROBLEM_QUEUE_LARGE)
		return node_is_unknown(assessment, self) || mail_now() < watch.settled;
	return *problem->node && node_is_unknown(assessment, problem->node);
}

static void findings_filter(struct problem_set *findings, const struct problem_rules *rules)
{
	for (size_t i = problem_set_size(findings); i--;) {
		const struct problem *finding = problem_set_at(findings, i);

		if (problem_rules_ignore(rules, finding->kind, finding->subject))
			problem_set_remove(findings, i);
	}
}

static bool route_exists(const char *route, const void *routes)
{
	return routes_get(routes, route) != NULL;
}

static void nodes_results_examine(struct assessment *assessment, struct result_review review)
{
	const struct problem *site = problem_set_find(&watch.list.problems, PROBLEM_RECEIVING_FAILS, "");
	/* A node that gets no mail after the repair of a common fault keeps its failures. */
	const int64_t excused_until = MAX(watch.shared_failure, site ? site->seen : 0);
	unsigned refusing = 0;
	const char *name;
	json_t *report;

	json_object_foreach(watch.reports, name, report) {
		KEEL_CLEANUP(result_set_exit) struct result_set results = { 0 };

		report_results_read(assessment, report, &results);
		review.results = &results;
		result_review_node(&review, &assessment->findings, name, excused_until);
		refusing += result_set_ends_in_refusal(&results);
	}
	if (refusing > 1 && *watch.outage)
		watch.shared_failure = assessment->now;
}

static void results_examine(struct assessment *assessment)
{
	const struct rules *rules = assessment->rules;
	const struct result_review review = { .results = &assessment->results,
					      .list = &watch.list,
					      .delay = rules->problems.delay_ms,
					      .route_exists = route_exists,
					      .arg = &rules->routes };

	/* A problem that the administrator ignores must not hide its effect on mail. */
	findings_filter(&assessment->findings, &rules->problems);
	result_review_run(&review, &assessment->findings);
	result_review_outage(&review, &assessment->findings, watch.outage, sizeof(watch.outage));
	nodes_results_examine(assessment, review);
}

static void changes_log(const struct problem_set *before)
{
	problem_set_foreach(&watch.list.problems, problem) {
		const struct problem *old = problem_set_find(before, problem->kind, problem->subject);
		const bool was_open = old && !old->ended;
		const char *kind = problem_types[problem->kind].name;

		if (!was_open && !problem->ended)
			keel_log(KEEL_LOG_WARNING, "problem has begun", "kind", kind, "subject", problem->subject,
				 "detail", problem->text, NULL);
		if (was_open && problem->ended)
			keel_log(KEEL_LOG_NOTICE, "problem has ended", "kind", kind, "subject", problem->subject, NULL);
	}
}

static void list_update(struct assessment *assessment)
{
	KEEL_CLEANUP(problem_set_exit) struct problem_set before = { 0 };
	const struct problem_rules *rules = &assessment->rules->problems;
	const struct problem_review review = { &assessment->findings, assessment->now, rules->delay_ms,
					       problem_is_unknown, assessment };

	reports_apply(assessment);
	silent_nodes_note(assessment);
	problem_cluster_examine(&assessment->findings, assessment->status);
	results_examine(assessment);
	findings_filter(&assessment->findings, rules);
	problem_set_copy(&before, &watch.list.problems);
	problem_list_update(&watch.list, &review);
	changes_log(&before);
	if (!rules->mails && (!*rules->outside_address || *rules->outside_server))
		problem_list_skip_ended(&watch.list, PROBLEM_BY_MAIL);
	if (!*rules->outside_address || !*rules->outside_server)
		problem_list_skip_ended(&watch.list, PROBLEM_BY_OUTSIDE_MAIL);
	if (!*rules->webhook)
		problem_list_skip_ended(&watch.list, PROBLEM_BY_WEBHOOK);
}

static void reporter_step(struct job_step *step, json_t *report)
{
	json_auto_t *status = cluster_status_json(step->node), *known = json_object();
	struct assessment assessment = { .status = status, .known = known, .rules = step->rules };

	if (!status)
		return;
	if (step->rules->problems.checks_domains)
		problem_domains_examine(&assessment.findings);
	problem_addresses_examine(&assessment.findings, &step->rules->problems);
	problem_quotas_examine(&assessment.findings, &step->rules->problems);
	pthread_mutex_lock(&lock);
	if (!watch.is_reporter)
		watch.settled = mail_now() + SETTLE_TICKS * problem_tick_ms(step->rules);
	watch.is_reporter = true;
	watch.rank = 0;
	report_store(report);
	assessment.now = (int64_t)keel_clock_ms(CLOCK_REALTIME);
	list_update(&assessment);
	watch.updated = mail_now();
	pthread_mutex_unlock(&lock);
	problem_set_exit(&assessment.findings);
	result_set_exit(&assessment.results);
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
	problem_list_copy(list, &watch.list);
	if (watch.updated && watch.updated >= watch.settled && mail_now() - watch.updated < FRESH_MS)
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
	problem_list_merge(&watch.list, problems);
	pthread_mutex_unlock(&lock);
}

bool problem_watch_get_present(const struct node *node, struct problem_list *list)
{
	struct problem stale = { .kind = PROBLEM_LIST_STALE, .count = 1 };
	uint64_t updated, age;

	pthread_mutex_lock(&lock);
	problem_list_copy(list, &watch.list);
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
	const struct problem *problem = problem_set_find(&watch.list.pending, PROBLEM_RECEIVING_FAILS, subject);

	if (!problem)
		problem = problem_set_find(&watch.list.problems, PROBLEM_RECEIVING_FAILS, subject);
	return problem && problem_is_present(&watch.list, problem) ? problem->text : NULL;
}

bool problem_watch_receiving_fails(const struct node *node, struct keel_buffer *text)
{
	const struct member_options self = cluster_options_get(node);
	const char *site, *own;

	pthread_mutex_lock(&lock);
	/* A reporter of release 0.5.0 has only the list. */
	site = *watch.outage ? watch.outage : receiving_failure_find("");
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
	json_object_foreach(watch.reports, name, report)
		full_table_merge(table, json_object_get(report, "full"));
	pthread_mutex_unlock(&lock);
	return table;
}

bool problem_watch_is_warm(const struct node *node)
{
	return mail_now() - node->restart_time >= WARM_DELAYS * (uint64_t)node->rules->problems.delay_ms;
}
