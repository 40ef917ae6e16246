// SPDX-License-Identifier: GPL-2.0-or-later
/* What policyctl asks the daemon. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "daemons/policyd/lower/lower.h"
#include "daemons/policyd/manager.h"
#include "tools/lib/keel/cleanup.h"

/* A client that gets every record. */
struct follower {
	struct keel_control_call *call;
	struct follower *next;
};

static void answer_add_text(json_t *answer, const char *key, const char *value)
{
	char text[1024];

	if (!value)
		return;
	record_sanitize(text, value, sizeof(text));
	json_object_set_new(answer, key, json_string(text));
}

static void run_status(struct keel_control_call *call, json_t *request, void *arg)
{
	struct manager *m = arg;
	json_t *kernel = json_object(), *status;

	if (m->enforcement) {
#define X(name, word, text) \
	json_object_set_new(kernel, word, \
			    json_integer((json_int_t)enforcement_counter(m->enforcement, OSNC_ACCESS_COUNT_##name)));
		OSNC_ACCESS_COUNTERS(X)
#undef X
	}
	status = json_pack("{s:s, s:i, s:b, s:b, s:b, s:s, s:i, s:i, s:i, s:I, s:o, s:s*, s:o}", "version",
			   OSNC_VERSION, "pid", (int)getpid(), "enforcing", selftest_has_passed(m), "permissive",
			   m->enforcement && enforcement_permissive(m->enforcement), "extensions",
			   m->spine && spine_connected(m->spine), "policy", m->book ? m->book->path : "", "generation",
			   m->enforcement ? (int)enforcement_generation(m->enforcement) : 0, "identifiers",
			   (int)access_labels_used(&m->labels), "identifiers_most", (int)m->labels.limit, "records",
			   (json_int_t)(m->audit ? audit_records(m->audit) : 0), "kernel", kernel, "policy_error",
			   m->policy_error, "refused_modules",
			   m->preloaded ? preloaded_refused(m->preloaded) : json_array());
	selftest_describe(m, status);
	answer_add_text(status, "settings_error", keel_service_config_error(m->service));
	answer_add_text(status, "audit_error", m->audit_error);
	if (!m->audit_error && m->audit_write_error)
		answer_add_text(status, "audit_error", strerror(-m->audit_write_error));
	if (m->enforcement)
		json_object_set_new(status, "unpinned", json_integer(enforcement_count_unpinned(m->enforcement)));
	if (m->book)
		json_object_set_new(status, "configured", json_boolean(path_is_configured(m->book->path, m->settings)));
	keel_control_ok(call, status);
}

static void run_selftest(struct keel_control_call *call, json_t *request, void *arg)
{
	struct manager *m = arg;
	json_t *answer;

	if (!m->enforcement) {
		keel_control_fail(call, "nothing is enforced: the setting enforcement.load is false");
		return;
	}
	selftest_run(m);
	answer = json_pack("{s:b}", "enforcing", selftest_has_passed(m));
	selftest_describe(m, answer);
	keel_control_ok(call, answer);
}

static void run_load(struct keel_control_call *call, json_t *request, void *arg)
{
	struct manager *m = arg;
	const char *path = json_string_value(json_object_get(request, "path"));
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const int ret = manager_load(m, path ? path : m->settings->policy, MANAGER_COMMAND, &error);

	if (!ret && m->enforcement && !selftest_has_passed(m))
		json_array_append_new(m->book->warnings,
				      json_string("the policy is not fully enforced; policyctl status has the cause"));
	if (ret)
		keel_control_fail(call, "%s", error.len ? keel_buffer_text(&error) : strerror(-ret));
	else
		keel_control_ok(call, json_pack("{s:s, s:i, s:O?}", "policy", m->book->path, "generation",
						m->enforcement ? (int)enforcement_generation(m->enforcement) : 0,
						"warnings", m->book->warnings));
}

static void run_revoke(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	const char *subject, *object, *operation;
	struct manager *m = arg;
	int ret;

	if (json_unpack(request, "{s:s, s:s, s:s}", "subject", &subject, "object", &object, "operation", &operation)) {
		keel_control_fail(call, "revoke needs subject, object and operation");
		return;
	}
	ret = manager_revoke(m, subject, object, operation, &error);
	if (ret)
		keel_control_fail(call, "%s", error.len ? keel_buffer_text(&error) : strerror(-ret));
	else
		keel_control_ok(call, json_pack("{s:i}", "generation", (int)enforcement_generation(m->enforcement)));
}

static json_t *explanation_pack(const struct manager *m, const struct access_answer *answer,
				const struct lower_cause *lower, const struct access_call *exceptions, int count)
{
	json_t *packed = json_pack("{s:s, s:s, s:s, s:i}", "policy", m->book->path, "verdict",
				   access_verdict_word(answer->verdict), "reason", access_reason_word(answer->reason),
				   "line", answer->rule ? (int)answer->rule->place.line : 0);

	if (lower->relation == LOWER_UNKNOWN)
		json_object_set_new(packed, "too_many_lower", json_true());
	else if (lower->relation == LOWER_POSSIBLE)
		answer_add_text(packed, "possible_lower", lower->name);
	else if (*lower->name)
		answer_add_text(packed, "lower", lower->name);
	if (count)
		json_object_set_new(packed, "exceptions", json_array());
	for (int i = 0; i < count; i++)
		json_array_append_new(json_object_get(packed, "exceptions"),
				      json_pack("{s:s, s:s?}", "verdict",
						access_verdict_word(exceptions[i].answer.verdict), "symbol",
						exceptions[i].symbol));
	return packed;
}

static void run_explain(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena = { 0 };
	const char *subject, *object, *operation;
	const struct manager *m = arg;
	struct access_call exceptions[ACCESS_CALLS_MAX];
	struct access_request parsed;
	struct access_answer answer;
	struct access_probe probe;
	struct lower_cause lower;
	int ret;

	if (json_unpack(request, "{s:s, s:s, s:s}", "subject", &subject, "object", &object, "operation", &operation)) {
		keel_control_fail(call, "explain needs subject, object and operation");
		return;
	}
	if (!m->book) {
		keel_control_fail(call, "policyd has no valid policy; load one with policyctl load");
		return;
	}
	ret = access_request_parse(subject, object, operation, &arena, &parsed, &error);
	if (!ret)
		ret = access_probe_init(&probe, &m->book->engine, &arena);
	if (!ret)
		ret = access_probe_explain(&probe, &parsed, &answer);
	if (!ret)
		ret = lower_explain(&probe, &m->book->devices, &parsed, &answer, &lower);
	if (!ret)
		ret = access_probe_calls(&probe, &parsed, &answer, exceptions);
	if (ret < 0)
		keel_control_fail(call, "%s", error.len ? keel_buffer_text(&error) : strerror(-ret));
	else
		keel_control_ok(call, explanation_pack(m, &answer, &lower, exceptions, ret));
}

static void run_metrics(struct keel_control_call *call, json_t *request, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	if (manager_metrics_write(arg, &text))
		keel_control_fail(call, "out of memory");
	else
		keel_control_ok(call, json_pack("{s:s}", "text", keel_buffer_text(&text)));
}

static void run_follow(struct keel_control_call *call, json_t *request, void *arg)
{
	struct manager *m = arg;
	struct follower *f = malloc(sizeof(*f));

	if (!f) {
		keel_control_fail(call, "out of memory");
		return;
	}
	/* the client would not see a decision that is only being counted */
	record_flush_repeats(m);
	*f = (struct follower){ call, m->followers };
	m->followers = f;
	/* the client knows by this that nothing is missed from now on */
	keel_control_progress(call, json_object());
}

void control_follow(struct manager *m, json_t *event)
{
	for (struct follower **at = &m->followers; *at;) {
		struct follower *f = *at;

		if (!keel_control_gone(f->call)) {
			keel_control_progress(f->call, json_incref(event));
			at = &f->next;
			continue;
		}
		keel_control_ok(f->call, NULL);
		*at = f->next;
		free(f);
	}
}

static const struct keel_control_verb verbs[] = {
	{ "status", run_status, "Show the active policy and the decision counters." },
	{ "selftest", run_selftest, "Attempt a forbidden and an allowed operation of each kind." },
	{ "load", run_load, "Activate the policy at path, or the configured one." },
	{ "revoke", run_revoke, "Revoke operation by subject on object." },
	{ "explain", run_explain, "Decide operation by subject on object, with the revocations." },
	{ "follow", run_follow, "Stream new audit records." },
	{ "metrics", run_metrics, "Print all counters in Prometheus text format." },
};

int control_start(struct manager *m)
{
	if (!*m->settings->control_path)
		return 0;
	return keel_control_new(keel_service_base(m->service), m->settings->control_path, -1, (gid_t)-1, verbs,
				KEEL_COUNT(verbs), m, &m->control);
}

void control_end(struct manager *m)
{
	while (m->followers) {
		struct follower *f = m->followers;

		keel_control_ok(f->call, NULL);
		m->followers = f->next;
		free(f);
	}
	keel_control_free(&m->control);
}
