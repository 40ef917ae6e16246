// SPDX-License-Identifier: GPL-2.0-or-later
/* Reports the results of trial.c in the log, the unit's state, a metric and the status. */
#include "daemons/policyd/manager.h"
#include "daemons/policyd/trial.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define REMEDY \
	"check that /sys/kernel/security/lsm lists bpf, and restart policyd; if that does not help, boot another kernel"

static size_t selftest_count_failures(const struct manager *m)
{
	size_t failures = 0;
	const char *kind;
	json_t *result;

	json_object_foreach(m->selftest, kind, result)
		failures += !json_is_null(result);
	return failures;
}

void selftest_run(struct manager *m)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer failed = { 0 };
	const bool mediates_bytecode = m->book && m->book->digests.count;
	const char *kind;
	json_t *result;

	json_decref(m->selftest);
	m->selftest = trial_run(m->enforcement, mediates_bytecode ? m->book->digests.entries[0].value : 0);
	json_object_foreach(m->selftest, kind, result) {
		if (json_is_null(result))
			continue;
		keel_log(KEEL_LOG_ERROR, "self-test failed", "kind", kind, "why", json_string_value(result), NULL);
		keel_buffer_printf(&failed, " %s", kind);
	}
	keel_gauge_set(&manager_metric.selftest_failures, (int64_t)selftest_count_failures(m));
	if (failed.len) {
		keel_log(KEEL_LOG_ERROR, "the policy is not fully enforced", "remedy", REMEDY, NULL);
		keel_service_status(m->service, "not enforcing:%s; " REMEDY, keel_buffer_text(&failed));
	} else {
		keel_service_status(m->service, "self-test passed");
	}
}

bool selftest_has_passed(const struct manager *m)
{
	return json_object_size(m->selftest) && !selftest_count_failures(m);
}

void selftest_describe(const struct manager *m, json_t *answer)
{
	json_t *enforced = json_array(), *unenforced = json_object(), *result;
	const char *kind;

	json_object_foreach(m->selftest, kind, result) {
		if (json_is_null(result))
			json_array_append_new(enforced, json_string(kind));
		else
			json_object_set(unenforced, kind, result);
	}
	if (json_object_size(unenforced))
		json_object_set_new(answer, "remedy", json_string(REMEDY));
	json_object_set_new(answer, "enforced", enforced);
	json_object_set_new(answer, "unenforced", unenforced);
}
