// SPDX-License-Identifier: GPL-2.0-or-later
/* Reports the results of trial.c in the log, the unit's state, a metric and the status. */
#include <fcntl.h>
#include <linux/capability.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>

#include "daemons/policyd/manager.h"
#include "daemons/policyd/module/keyring.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

#define LSM_LIST_SIZE 256
#define REMEDY_SIZE (LSM_LIST_SIZE + 128)

/* The architectures whose system call numbers module.bpf.c knows */
#if defined(__x86_64__) || defined(__aarch64__)
#define CAN_SEE_UNLOAD true
#else
#define CAN_SEE_UNLOAD false
#endif

static bool ftrace_is_disabled(void)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };

	return !keel_disk_read(AT_FDCWD, "/proc/sys/kernel/ftrace_enabled", &value) && *keel_buffer_text(&value) == '0';
}

static size_t selftest_count_failures(const struct manager *m)
{
	size_t failures = 0;
	const char *kind;
	json_t *result;

	json_object_foreach(m->selftest, kind, result)
		failures += !json_is_null(result);
	return failures;
}

static bool selftest_has_only_failed(const struct manager *m, const char *kind)
{
	return json_is_string(json_object_get(m->selftest, kind)) && selftest_count_failures(m) == 1;
}

/* The kernel attaches LSM programs even if it never calls them. The daemon stays, as spine.ko enforces all the same. */
static void remedy_find(const struct manager *m, char remedy[REMEDY_SIZE])
{
	FILE *file = fopen("/sys/kernel/security/lsm", "re");
	char active[LSM_LIST_SIZE] = "", padded[LSM_LIST_SIZE + 2];

	if (file && !fgets(active, sizeof(active), file))
		*active = '\0';
	if (file)
		fclose(file);
	active[strcspn(active, "\n")] = '\0';
	snprintf(padded, sizeof(padded), ",%s,", active);
	if (ftrace_is_disabled())
		snprintf(remedy, REMEDY_SIZE,
			 "the BPF LSM needs ftrace; set kernel.ftrace_enabled=1 and restart policyd");
	else if (!*active)
		snprintf(remedy, REMEDY_SIZE, "check that the kernel parameter lsm= lists bpf, and restart policyd");
	else if (!strstr(padded, ",bpf,"))
		snprintf(remedy, REMEDY_SIZE,
			 "the BPF LSM is not active; add lsm=%s,bpf to the kernel command line and reboot", active);
	else if (json_is_string(json_object_get(m->selftest, "extension")))
		snprintf(remedy, REMEDY_SIZE, "load the spine.ko of this release in place of the running one");
	else if (m->tried.modules && !prctl(PR_CAPBSET_READ, CAP_SYS_MODULE))
		snprintf(remedy, REMEDY_SIZE, "give policyd CAP_SYS_MODULE and @module, as the shipped unit does");
	else if (!CAN_SEE_UNLOAD && selftest_has_only_failed(m, "module-unload"))
		snprintf(remedy, REMEDY_SIZE, "unload-module needs x86-64 or arm64; elsewhere every unload is allowed");
	else
		snprintf(remedy, REMEDY_SIZE, "restart policyd; if that does not help, boot another kernel");
}

static void selftest_report(const struct manager *m)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer failed = { 0 };
	const char *kind;
	json_t *result;

	json_object_foreach(m->selftest, kind, result) {
		if (json_is_null(result))
			continue;
		keel_log(KEEL_LOG_ERROR, "self-test failed", "kind", kind, "why", json_string_value(result), NULL);
		keel_buffer_printf(&failed, " %s", kind);
	}
	keel_gauge_set(&manager_metric.selftest_failures, (int64_t)selftest_count_failures(m));
	if (failed.len) {
		char remedy[REMEDY_SIZE];

		remedy_find(m, remedy);
		keel_log(KEEL_LOG_ERROR, "the policy is not fully enforced", "remedy", remedy, NULL);
		keel_service_status(m->service, "not enforcing:%s; %s", keel_buffer_text(&failed), remedy);
	} else {
		keel_service_status(m->service, "self-test passed");
	}
}

static struct trial_scope selftest_find_scope(const struct manager *m)
{
	struct trial_scope scope = { 0 };

	if (m->book && m->book->digests.count)
		scope.bytecode = m->book->digests.entries[0].value;
	scope.keyrings = m->book && m->book->engine.keyrings.count && keyrings_are_supported();
	scope.modules = m->book && m->book->modules.count && trial_modules_are_enabled();
	scope.signatures = scope.modules && trial_signatures_are_optional();
	return scope;
}

static void selftest_run_spine(struct manager *m)
{
	m->tried_spine = spine_instance(m->spine);
	trial_spine_run(m->spine, m->selftest);
	selftest_report(m);
}

void selftest_run(struct manager *m)
{
	m->tried = selftest_find_scope(m);
	json_decref(m->selftest);
	m->selftest = trial_run(m->enforcement, m->spine, &m->tried);
	selftest_run_spine(m);
}

void selftest_follow_policy(struct manager *m)
{
	const struct trial_scope scope = selftest_find_scope(m);
	const bool has_changed = !scope.bytecode != !m->tried.bytecode || scope.modules != m->tried.modules ||
				 scope.keyrings != m->tried.keyrings;

	if (m->selftest && has_changed)
		selftest_run(m);
}

void selftest_follow_spine(struct manager *m)
{
	if (m->selftest && spine_instance(m->spine) != m->tried_spine)
		selftest_run_spine(m);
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
	if (json_object_size(unenforced)) {
		char remedy[REMEDY_SIZE];

		remedy_find(m, remedy);
		json_object_set_new(answer, "remedy", json_string(remedy));
	}
	json_object_set_new(answer, "enforced", enforced);
	json_object_set_new(answer, "unenforced", unenforced);
}
