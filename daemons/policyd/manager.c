// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/manager.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

struct manager_metrics manager_metric;

/* ---- policies -------------------------------------------------------------------------------------------- */

int manager_publish_labels(struct manager *m)
{
	if (m->book) {
		access_engine_update(&m->book->engine);
		enforcement_extend(m->enforcement, &m->book->engine);
	}
	return enforcement_remember(m->enforcement, &m->labels);
}

static void processes_label(struct manager *m)
{
	const int ret = enforcement_label_running(m->enforcement);

	if (ret)
		keel_log(KEEL_LOG_ERROR, "cannot label the running processes", "why", strerror(-ret), NULL);
}

int manager_prepare_swap(struct manager *m, struct book *book, struct keel_buffer *error)
{
	const bool adds_cgroups = access_tests_cgroups(&book->engine) && !enforcement_has_cgroups(m->enforcement);
	const bool adds_modules = book->modules.count && (!m->book || !m->book->modules.count);
	const bool is_first = !enforcement_generation(m->enforcement);
	/* until the swap, and if there is none, a function that is named from now on has the verdict that it had */
	int ret = manager_publish_labels(m);

	if (!ret && adds_cgroups)
		ret = enforcement_enable_cgroups(m->enforcement, &m->labels);
	if (ret) {
		keel_buffer_printf(error, "cannot preserve identifiers: %s", strerror(-ret));
		return ret;
	}
	ret = enforcement_prepare(m->enforcement, ENFORCEMENT_MODULES, &book->modules, error);
	if (!ret)
		ret = enforcement_prepare(m->enforcement, ENFORCEMENT_BYTECODE, &book->digests, error);
	if (!ret)
		ret = enforcement_prepare(m->enforcement, ENFORCEMENT_DEVICES, &book->devices, error);
	if (ret)
		return ret;
	/* not every hook can wait for a label; under a predecessor's matrix, however, a new one would have no row yet */
	if (is_first || (m->book && (adds_cgroups || adds_modules)))
		processes_label(m);
	access_engine_update(&book->engine);
	return 0;
}

int manager_swap(struct manager *m, const struct access_engine *engine)
{
	int ret;

	enforcement_swap(m->enforcement, engine);
	ret = m->spine ? spine_renew(m->spine) : 0;
	if (ret <= 0)
		enforcement_settle();
	return ret < 0 ? ret : 0;
}

static void on_signers_found(json_t *signers, void *arg);

static void manager_watch_rebuilds(struct manager *m, const struct book *book)
{
	int ret = 0;

	if (json_object_size(book->signers) && !m->rebuilds)
		ret = rebuild_watch_start(keel_service_base(m->service), on_signers_found, m, &m->rebuilds);
	if (ret)
		json_array_append_new(
			book->warnings,
			json_sprintf("cannot watch the installed modules: %s; reload policyd after each rebuild",
				     strerror(-ret)));
	else if (m->rebuilds)
		rebuild_watch_set(m->rebuilds, book->signers);
}

static int manager_activate(struct manager *m, const struct book_source *source, enum manager_occasion occasion,
			    struct keel_buffer *error)
{
	struct book *book = NULL;
	int ret;

	record_follow_file(m);
	m->requests++;
	reclaim_if_scarce(m, true);
	ret = book_open(m, source, occasion, &book, error);
	if (m->enforcement && ret)
		manager_publish_labels(m);
	else if (m->enforcement)
		ret = manager_prepare_swap(m, book, error);
	if (!ret && occasion != MANAGER_START)
		ret = book_persist(book, m->settings, occasion, error);
	keel_count(ret ? &manager_metric.bad : &manager_metric.loaded);
	if (ret) {
		book_free(&book);
		record_write(m, json_pack("{s:s, s:s, s:s}", "event", "policy_refused", "policy", source->file, "why",
					  keel_buffer_text(error)));
		return ret;
	}
	if (m->enforcement) {
		manager_watch_rebuilds(m, book);
		if (manager_swap(m, &book->engine))
			keel_log(KEEL_LOG_ERROR, "cannot update the policy in spine.ko", NULL);
		if (occasion == MANAGER_COMMAND)
			enforcement_forgive(m->enforcement);
	}
	if (m->enforcement && source->configured)
		book_keep_as_last_good(book, m->settings);
	book_free(&m->book);
	m->book = book;
	record_flush_repeats(m);
	record_write(m, json_pack("{s:s, s:s, s:I}", "event", "policy", "policy", book->path, "generation",
				  (json_int_t)(m->enforcement ? enforcement_generation(m->enforcement) : 0)));
	keel_log(KEEL_LOG_NOTICE, "policy loaded", "file", book->path, "rules", KEEL_N(book->policy->n_rules), NULL);
	book_log_warnings(book);
	selftest_follow_policy(m);
	if (m->preloaded)
		preloaded_check(m->preloaded);
	return 0;
}

static void on_signers_found(json_t *signers, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };
	struct manager *m = arg;
	const struct book_source source = { .file = m->book->path, .active = m->book, .signers = signers };

	/* a new index can still change the files that stand for the loaded modules */
	if (json_equal(signers, m->book->signers))
		preloaded_check(m->preloaded);
	else if (manager_activate(m, &source, MANAGER_START, &error))
		keel_log(KEEL_LOG_ERROR, "cannot update the modules of the policy's signers", "why",
			 keel_buffer_text(&error), NULL);
}

/* error: NULL clears it. */
static void manager_set_policy_error(struct manager *m, struct keel_buffer *error)
{
	free(m->policy_error);
	m->policy_error = NULL;
	if (!error)
		return;
	m->policy_error = malloc(error->len + 1);
	if (m->policy_error)
		record_sanitize(m->policy_error, keel_buffer_text(error), error->len + 1);
}

int manager_load(struct manager *m, const char *path, enum manager_occasion occasion, struct keel_buffer *error)
{
	const bool configured = occasion == MANAGER_RELOAD || path_is_configured(path, m->settings);
	const int ret =
		manager_activate(m, &(struct book_source){ .file = path, .configured = configured }, occasion, error);

	if (configured)
		manager_set_policy_error(m, ret ? error : NULL);
	return ret;
}

/* Returns whether the copy exists and was activated. */
static bool manager_load_copy(struct manager *m, const char *file, struct keel_buffer *error)
{
	if (access(file, F_OK))
		return false;
	if (!manager_activate(m, &(struct book_source){ .file = file, .saved = true }, MANAGER_START, error))
		return true;
	keel_log(KEEL_LOG_ERROR, "cannot use the copy of a policy", "file", file, "why", keel_buffer_text(error), NULL);
	return false;
}

/* The first usable one of the saved, the configured and the last good policy. */
static int manager_load_first(struct manager *m, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer copy_error = { 0 };
	int ret;

	if (manager_load_copy(m, m->settings->saved_policy, &copy_error))
		return 0;
	ret = manager_load(m, m->settings->policy, MANAGER_START, error);
	if (!ret && copy_error.len)
		manager_set_policy_error(m, &copy_error);
	if (!ret || !m->enforcement)
		return ret;
	keel_buffer_clear(&copy_error);
	if (manager_load_copy(m, m->settings->last_good_policy, &copy_error)) {
		keel_log(KEEL_LOG_ERROR, "policy refused; the last good one is active", "why", keel_buffer_text(error),
			 NULL);
		return 0;
	}
	if (!enforcement_generation(m->enforcement))
		return ret;
	/* a predecessor's matrix decides as before: the daemon stays, so that the policy can be fixed */
	keel_log(KEEL_LOG_ERROR, "policy refused; the kernel keeps the previous one, and refuses new executables",
		 "why", keel_buffer_text(error), NULL);
	return 0;
}

/* ---- labels ---------------------------------------------------------------------------------------------- */

static void on_decision(const struct osnc_access_record *record, const char *function, void *arg)
{
	record_decision(arg, record, function);
}

static void on_extension_record(const struct osnc_access_record *record, const char *function, void *arg)
{
	struct manager *m = arg;

	if (record->event == OSNC_ACCESS_TRANSFER)
		record_transfer(m, record);
	else if (!enforcement_count_repeat(m->enforcement, record, function))
		record_decision(m, record, function);
}

static void on_module(const struct osnc_module_record *record, void *arg)
{
	record_module(arg, record);
}

static unsigned on_function(const char *symbol, void *arg)
{
	const struct manager *m = arg;

	return enforcement_function(m->enforcement, symbol);
}

/* Every tuple keeps the number that it had before the daemon ended. */
static int restore(struct manager *m, struct keel_buffer *error)
{
	char text[OSNC_ACCESS_TEXT], cgroup[OSNC_ACCESS_TEXT], unit[OSNC_ACCESS_TEXT];
	int ret = 0;

	for (unsigned sid = OSNC_SID_FIRST_FREE;
	     !ret && sid < m->labels.limit && enforcement_remembers(m->enforcement, sid, text); sid++) {
		struct policy_object object;

		ret = policy_object_parse(&access_vocabulary, text, &m->arena, &object, error);
		if (!ret && object.class == ACCESS_PROCESS && enforcement_remembers_cgroup(m->enforcement, sid, cgroup))
			access_process_set_cgroup(&object, cgroup, unit);
		if (!ret)
			ret = access_label_restore(&m->labels, sid, &object);
	}
	return ret;
}

/* ---- events ---------------------------------------------------------------------------------------------- */

static void on_records(evutil_socket_t fd, short what, void *arg)
{
	struct manager *m = arg;

	enforcement_read(m->enforcement);
	reclaim_if_scarce(m, false);
}

static void on_questions(evutil_socket_t fd, short what, void *arg)
{
	struct manager *m = arg;

	spine_read(m->spine);
	selftest_follow_spine(m);
}

static void on_beat(evutil_socket_t fd, short what, void *arg)
{
	struct manager *m = arg;

	if (m->enforcement)
		enforcement_beat(m->enforcement);
	reclaim_if_scarce(m, true);
	if (m->spine)
		spine_beat(m->spine);
	selftest_follow_spine(m);
	if (m->audit_error && !m->audit)
		record_try_start(m);
	record_follow_file(m);
	record_expire_repeats(m);
	if (m->audit && ++m->since >= m->settings->audit_seconds) {
		m->since = 0;
		if (audit_checkpoint(m->audit))
			keel_count(&manager_metric.unrecorded);
	}
}

int manager_check_policy(const struct policyd_settings *settings, struct keel_buffer *error)
{
	struct manager m = { .settings = settings };
	int ret;

	keel_arena_init(&m.arena, 0);
	ret = access_labels_init(&m.labels, &m.arena, (unsigned)settings->identifiers);
	if (!ret)
		ret = book_open(&m, &(struct book_source){ .file = settings->policy }, MANAGER_COMMAND, &m.book, error);
	manager_end(&m);
	return ret;
}

int manager_start(struct manager *m, struct keel_buffer *error)
{
	const struct policyd_settings *s = m->settings;
	const struct enforcement_face face = { on_decision, meeting_process, on_module, record_repeats, m };
	const struct spine_face modules = { meeting_extension, on_function, on_extension_record, m };
	const struct timeval second = { .tv_sec = 1 };
	struct event_base *base = keel_service_base(m->service);
	unsigned sids = (unsigned)s->identifiers;
	int ret = 0;

	keel_arena_init(&m->arena, 0);
	/* A machine that has enforced a policy goes on doing so without its audit file. */
	if (*s->audit_path && s->enforce && !access(s->last_good_policy, F_OK))
		record_try_start(m);
	else if (*s->audit_path)
		ret = record_start(m, error);
	if (!ret && s->enforce)
		ret = enforcement_open(s->pins, sids, &face, &m->enforcement, error);
	if (!ret && m->enforcement)
		ret = enforcement_set_repeats(m->enforcement, s->audit_distinct);
	if (ret)
		return ret;
	if (m->enforcement)
		sids = enforcement_sids(m->enforcement);
	ret = access_labels_init(&m->labels, &m->arena, sids);
	if (!ret && m->enforcement)
		ret = restore(m, error);
	/* with numbers missing, new ones would be given those of others */
	if (ret)
		return ret;
	ret = manager_load_first(m, error);
	/* Pinned maps would fix the number of identifiers for every later start. */
	if (ret && m->enforcement && !enforcement_generation(m->enforcement))
		enforcement_unpin(s->pins);
	if (ret)
		return ret;
	m->beat = event_new(base, -1, EV_PERSIST, on_beat, m);
	if (!m->beat || event_add(m->beat, &second))
		return -ENOMEM;
	if (m->enforcement) {
		processes_label(m);
		m->records = event_new(base, enforcement_fd(m->enforcement), EV_READ | EV_PERSIST, on_records, m);
		if (!m->records || event_add(m->records, NULL))
			return -ENOMEM;
		ret = spine_open(enforcement_state_fd(m->enforcement), enforcement_vectors_fd(m->enforcement),
				 enforcement_helpers_fd(m->enforcement), enforcement_devices_fd(m->enforcement),
				 &modules, &m->spine);
		if (ret)
			return ret;
		/* before the control socket opens, so that the first revocation finds every extension labelled */
		spine_sync(m->spine);
		selftest_run(m);
		m->questions = event_new(base, spine_fd(m->spine), EV_READ | EV_PERSIST, on_questions, m);
		if (!m->questions || event_add(m->questions, NULL))
			return -ENOMEM;
		return preloaded_start(m, &m->preloaded);
	}
	return 0;
}

void manager_end(struct manager *m)
{
	if (m->records) {
		record_flush_repeats(m);
		event_free(m->records);
	}
	if (m->questions)
		event_free(m->questions);
	if (m->beat)
		event_free(m->beat);
	rebuild_watch_stop(&m->rebuilds);
	preloaded_stop(&m->preloaded);
	spine_close(&m->spine);
	enforcement_close(&m->enforcement);
	audit_close(&m->audit);
	book_free(&m->book);
	json_decref(m->selftest);
	free(m->policy_error);
	free(m->audit_error);
	keel_arena_free(&m->arena);
}

/* ---- metrics --------------------------------------------------------------------------------------------- */

#define ROW_COUNTER(field_) .kind = KEEL_COUNTER, .counter = &manager_metric.field_
#define ROW_GAUGE(field_) .kind = KEEL_GAUGE, .gauge = &manager_metric.field_

static const struct keel_metric rows[] = {
#define X(kind_, field_, name_, label_, help_) { .name = name_, .label = label_, .help = help_, ROW_##kind_(field_) },
	MANAGER_METRICS(X)
#undef X
};

static const struct keel_metric kernel_rows[] = {
#define X(field_, word_, help_) \
	{ .name = "policyd_kernel_" word_ "_total", \
	  .help = help_, \
	  .kind = KEEL_COUNTER, \
	  .counter = &manager_metric.kernel[OSNC_ACCESS_COUNT_##field_] },
	OSNC_ACCESS_COUNTERS(X)
#undef X
};

int manager_metrics_write(struct manager *m, struct keel_buffer *out)
{
	keel_gauge_set(&manager_metric.identifiers, access_labels_used(&m->labels));
	keel_gauge_set(&manager_metric.policy_error, m->policy_error != NULL);
	keel_gauge_set(&manager_metric.settings_error, keel_service_config_error(m->service) != NULL);
	keel_gauge_set(&manager_metric.unlet, spine_refused());
	keel_gauge_set(&manager_metric.unsent, m->spine ? spine_lost(m->spine) : 0);
	if (m->enforcement) {
		keel_gauge_set(&manager_metric.generation, enforcement_generation(m->enforcement));
		for (unsigned i = 0; i < OSNC_ACCESS_COUNTER_COUNT; i++)
			manager_metric.kernel[i] = enforcement_counter(m->enforcement, i);
	}
	keel_metric_write(rows, KEEL_COUNT(rows), out);
	keel_metric_write(kernel_rows, KEEL_COUNT(kernel_rows), out);
	return out->failed;
}
