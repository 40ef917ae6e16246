// SPDX-License-Identifier: GPL-2.0-or-later
/* The reporter checks every local domain once a day, and those with errors more often. One check runs at a time. */
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/param.h>

#include "porcupined/admin/verb.h"
#include "porcupined/discovery/discovery.h"
#include "porcupined/discovery/domain_check.h"
#include "porcupined/discovery/domain_state.h"
#include "porcupined/jobs/problem/problem_watch.h"
#include "tools/lib/keel/cleanup.h"

/* In units of problems.delay, which make 10 minutes, a day and 4 minutes as shipped. */
#define FIRST_PASS_DELAYS 5
#define PASS_DELAYS 720
#define RECHECK_DELAYS 2
#define PAGE_SIZE 100
#define RECHECKS_MAX (PROBLEM_SUBJECTS_MAX + 1) /* further domains with errors wait for a turn */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
/* By domain, the oldest check first: an object with "errors" and a "count". One without is kept while a problem is listed. */
static json_t *results;
/* It is static because the main thread may end it after the job has stopped. */
static struct {
	struct keel_post post;
	struct node *node;
	char domain[256];
	bool is_running;
} check;

struct domain_job {
	uint64_t pass_due, recheck_due; /* mail_now() */
	json_t *page;                   /* the domains of the pass that are left of the last listing */
	char after[256];
	bool is_passing;
	uint64_t done;
};

static const char *text_get(const json_t *finding, const char *key)
{
	return json_string_value(json_object_get(finding, key)) ?: "";
}

/* Other servers' names may fail without harm, but a domain whose own DNS fails gets no mail. */
static bool finding_is_error(const json_t *finding)
{
	if (!strcmp(text_get(finding, "result"), "error"))
		return true;
	return !strcmp(text_get(finding, "check"), "MX") &&
	       !strcmp(text_get(finding, "unanswered"), text_get(finding, "name"));
}

/* Returns the errors of a report as an array of texts for each check that has any. */
static json_t *errors_collect(const json_t *report)
{
	json_t *errors = json_object(), *finding;
	size_t i;

	json_array_foreach(json_object_get(report, "findings"), i, finding) {
		const char *name = text_get(finding, "check");

		if (!finding_is_error(finding))
			continue;
		if (!json_object_get(errors, name))
			json_object_set_new(errors, name, json_array());
		json_array_append_new(json_object_get(errors, name),
				      json_sprintf("%s of %s: %s", name, text_get(finding, "name"),
						   text_get(finding, "message")));
	}
	return errors;
}

/* A check without an answer keeps its errors, or their return would be reported as new. */
static void errors_keep_unknown(json_t *errors, const json_t *report, const json_t *previous)
{
	json_t *finding;
	size_t i;

	json_array_foreach(json_object_get(report, "findings"), i, finding) {
		const char *name = text_get(finding, "check");
		json_t *before = json_object_get(previous, name);

		if (strcmp(text_get(finding, "result"), "unknown") != 0)
			continue;
		if (json_array_size(before) > json_array_size(json_object_get(errors, name)))
			json_object_set(errors, name, before);
	}
}

static size_t errors_count(json_t *errors)
{
	const char *name;
	size_t count = 0;
	json_t *texts;

	json_object_foreach(errors, name, texts)
		count += json_array_size(texts);
	return count;
}

/* Returns NULL if the domain's state is unknown. A resolver that fails has its own problem. */
static json_t *result_build(const json_t *report, const json_t *previous)
{
	json_auto_t *errors = errors_collect(report);
	json_t *before = json_object_get(previous, "errors");
	size_t count;

	if (json_is_true(json_object_get(report, "passed")))
		return json_object();
	if (!json_object_size(errors) || json_object_get(errors, "resolver"))
		return NULL;
	errors_keep_unknown(errors, report, before);
	count = errors_count(errors);
	/* A further error counts from the second check that finds it, so that one bad answer sends no message. */
	if (before)
		count = MIN(count, errors_count(before));
	return json_pack("{s:O, s:I}", "errors", errors, "count", (json_int_t)count);
}

/* report is NULL if the check could not run. */
static void result_store(const char *domain, const json_t *report)
{
	json_t *result;

	pthread_mutex_lock(&lock);
	if (!results)
		results = json_object();
	result = result_build(report, json_object_get(results, domain));
	if (!result)
		result = json_incref(json_object_get(results, domain));
	json_object_del(results, domain);
	if (result)
		json_object_set_new(results, domain, result);
	check.is_running = false;
	pthread_mutex_unlock(&lock);
}

static void check_end(void *arg, json_t *answer)
{
	json_auto_t *report = answer;
	struct node *node = check.node;

	result_store(check.domain, report);
	scheduler_wake(node->scheduler, &problem_domain_job);
}

static void check_start(struct keel_post *post)
{
	struct keel_control_call *call = NULL;

	if (!check.node->stopping && domain_state_is_host(check.node, check.domain)) {
		check_end(NULL, json_pack("{s:b}", "passed", true));
		return;
	}
	if (!check.node->stopping)
		call = keel_control_call_alloc(check_end, NULL);
	if (call)
		domain_check_start(call, NULL, check.node, check.domain);
	else
		result_store(check.domain, NULL);
}

static enum job_outcome check_request(struct job_step *step, const char *domain)
{
	struct mail_resolve resolve;
	const int ret = admin_resolve(step->node->mail, domain, &resolve);

	if (ret)
		return job_fail(step, "cannot look up the domain %s: %s", domain, strerror(-ret));
	if (!resolve.local) {
		json_auto_t *report = json_pack("{s:b}", "passed", true);

		result_store(domain, report);
		return JOB_CONTINUE;
	}
	pthread_mutex_lock(&lock);
	check.is_running = true;
	pthread_mutex_unlock(&lock);
	check.post.run = check_start;
	check.node = step->node;
	snprintf(check.domain, sizeof(check.domain), "%s", domain);
	keel_post_send(step->node->box, &check.post);
	return JOB_CONTINUE;
}

static bool problem_is_listed(const struct problem_list *list, const char *domain)
{
	const struct problem *problem = problem_set_find(&list->problems, PROBLEM_DOMAIN_CHECK_FAILS, domain);

	return problem && !problem->ended;
}

/* The text has the first error, and names the other checks that fail. */
static void result_note(struct problem_set *findings, const char *domain, const json_t *result)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer others = { 0 };
	const char *first = NULL, *name;
	struct problem *finding;
	json_t *texts;

	json_object_foreach(json_object_get(result, "errors"), name, texts) {
		if (!first)
			first = json_string_value(json_array_get(texts, 0));
		else
			keel_buffer_printf(&others, "%s%s", others.len ? ", " : "; further errors: ", name);
	}
	if (!first)
		return;
	problem_note(findings, PROBLEM_DOMAIN_CHECK_FAILS, domain, "", "%.400s%s", first,
		     keel_buffer_text(&others) ?: "");
	finding = problem_set_find(findings, PROBLEM_DOMAIN_CHECK_FAILS, domain);
	if (finding)
		finding->count = (unsigned)json_integer_value(json_object_get(result, "count"));
}

void problem_domains_examine(struct problem_set *findings)
{
	KEEL_CLEANUP(problem_list_exit) struct problem_list list = { 0 };
	const char *domain;
	json_t *result;

	problem_watch_get(&list);
	pthread_mutex_lock(&lock);
	/* Those that are listed come first, or the ones beyond the limit would keep displacing them. */
	for (int pass = 0; pass < 2; pass++) {
		json_object_foreach(results, domain, result) {
			const bool is_old = problem_is_listed(&list, domain) ||
					    problem_set_find(&list.pending, PROBLEM_DOMAIN_CHECK_FAILS, domain);

			if (is_old == !pass)
				result_note(findings, domain, result);
		}
	}
	pthread_mutex_unlock(&lock);
}

bool problem_domain_is_unknown(const char *domain)
{
	bool is_unknown;

	pthread_mutex_lock(&lock);
	is_unknown = !json_object_get(results, domain) && strcmp(domain, PROBLEM_OTHERS) != 0;
	pthread_mutex_unlock(&lock);
	return is_unknown;
}

/* Returns the domains to check again: those that an earlier reporter has listed, and those with errors. */
static json_t *rechecks_list(const struct problem_list *list)
{
	json_t *domains = json_array(), *result;
	const char *domain;
	void *next;

	pthread_mutex_lock(&lock);
	problem_set_foreach(&list->problems, problem)
		if (problem->kind == PROBLEM_DOMAIN_CHECK_FAILS && !problem->ended &&
		    !json_object_get(results, problem->subject) && strcmp(problem->subject, PROBLEM_OTHERS) != 0)
			json_array_append_new(domains, json_string(problem->subject));
	json_object_foreach_safe(results, next, domain, result) {
		if (json_object_get(result, "errors") && json_array_size(domains) < RECHECKS_MAX)
			json_array_append_new(domains, json_string(domain));
		else if (!json_object_get(result, "errors") && !problem_is_listed(list, domain))
			json_object_del(results, domain);
	}
	pthread_mutex_unlock(&lock);
	return domains;
}

static enum job_outcome page_read(struct job_step *step, struct domain_job *job)
{
	json_auto_t *request = json_pack("{s:s*, s:i}", "after", *job->after ? job->after : NULL, "limit", PAGE_SIZE);
	json_auto_t *result = NULL;
	json_t *row;
	size_t i;

	if (admin_domain_list(&(struct admin){ .mail = step->node->mail }, request, &result, &step->error))
		return JOB_FAILED;
	json_array_foreach(json_object_get(result, "domains"), i, row)
		json_array_append(job->page, json_is_object(row) ? json_object_get(row, "domain") : row);
	snprintf(job->after, sizeof(job->after), "%s", json_string_value(json_object_get(result, "next")) ?: "");
	job->is_passing = *job->after;
	return JOB_CONTINUE;
}

static void domain_exit(struct node *node, void *state)
{
	struct domain_job *job = state;

	json_decref(job->page);
	*job = (struct domain_job){ 0 };
	pthread_mutex_lock(&lock);
	json_decref(keel_take(results));
	pthread_mutex_unlock(&lock);
}

static bool check_is_running(void)
{
	bool is_running;

	pthread_mutex_lock(&lock);
	is_running = check.is_running;
	pthread_mutex_unlock(&lock);
	return is_running;
}

static enum job_outcome domain_step(struct job_step *step)
{
	KEEL_CLEANUP(problem_list_exit) struct problem_list list = { 0 };
	const uint64_t now = mail_now(), delay = (uint64_t)step->rules->problems.delay_ms;
	struct domain_job *job = step->state;
	json_auto_t *next = NULL;

	if (problem_watch_get(&list)) {
		domain_exit(step->node, job);
		return JOB_IDLE;
	}
	if (!job->page)
		*job = (struct domain_job){ .pass_due = now + FIRST_PASS_DELAYS * delay, .page = json_array() };
	if (check_is_running()) {
		step->pause_ms = problem_tick_ms(step->rules);
		return JOB_CONTINUE;
	}
	next = json_incref(json_array_get(job->page, 0));
	if (next) {
		json_array_remove(job->page, 0);
		job_progress(step, ++job->done, 0);
		return check_request(step, json_string_value(next) ?: "");
	}
	if (now >= job->recheck_due) {
		job->recheck_due = now + RECHECK_DELAYS * delay;
		json_decref(job->page);
		job->page = rechecks_list(&list);
	}
	if (now >= job->pass_due) {
		job->pass_due = now + PASS_DELAYS * delay;
		job->is_passing = true;
		job->done = 0;
	}
	if (job->is_passing)
		return page_read(step, job);
	if (json_array_size(job->page))
		return JOB_CONTINUE;
	return step->begins_run ? JOB_IDLE : JOB_DONE;
}

static uint64_t domain_interval_ms(const struct rules *rules)
{
	return rules->problems.checks_domains ? problem_tick_ms(rules) : 0;
}

const struct job_type problem_domain_job = { .name = "domain-check",
					     .summary = "Checks the DNS records of each local domain once a day.",
					     .unit = "domains",
					     .interval_get = domain_interval_ms,
					     .state_size = sizeof(struct domain_job),
					     .step = domain_step,
					     .exit = domain_exit };
