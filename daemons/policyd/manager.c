// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/manager.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "daemons/policyd/lint/lint.h"
#include "daemons/policyd/saved.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

#define POLICY_MEMORY (256ul << 20)

struct manager_metrics manager_metric;

/* ---- policies -------------------------------------------------------------------------------------------- */

static void free_book(struct book **book)
{
	struct book *b = keel_take(*book);

	if (!b)
		return;
	keel_arena_free(&b->arena);
	json_decref(b->warnings);
	free(b->path);
	free(b);
}

/* Fills in the path and the text from a policy file or, if saved is set, from a saved policy. */
static int book_read(struct book *book, const char *file, bool saved)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer contents;
	const char *text;
	char *copy;
	int ret;

	keel_buffer_init(&contents, ACCESS_TEXT_MOST + (saved ? PATH_MAX : 0));
	ret = keel_disk_read(AT_FDCWD, file, &contents);
	text = (const char *)contents.data;
	book->length = contents.len;
	if (!ret && saved)
		ret = saved_policy_parse(&contents, &text, &book->length);
	if (ret)
		return ret;
	book->path = strdup(saved ? (const char *)contents.data : file);
	book->text = copy = keel_arena_take(&book->arena, book->length + 1);
	if (!book->path || !copy)
		return -ENOMEM;
	if (book->length)
		memcpy(copy, text, book->length);
	return 0;
}

static bool path_is_same_file(const char *one, const char *other)
{
	struct stat a, b;

	return !stat(one, &a) && !stat(other, &b) && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

/* Makes the next start activate this policy, or adds a warning that it will not. */
static int book_persist(struct book *book, const struct policyd_settings *settings, enum manager_occasion occasion,
			struct keel_buffer *error)
{
	const bool configured = occasion == MANAGER_RELOAD || path_is_same_file(book->path, settings->policy);
	const char *file = settings->saved_policy;
	int ret;

	if (!*file) {
		if (!configured)
			json_array_append_new(
				book->warnings,
				json_sprintf(
					"a restart of policyd will activate %s again; edit that file or set saved_policy",
					settings->policy));
		return 0;
	}
	ret = configured ? saved_policy_remove(file) : saved_policy_write(file, book->path, book->text, book->length);
	if (ret)
		keel_buffer_printf(error, "cannot update the saved policy %s: %s", file, strerror(-ret));
	return ret;
}

static void book_log_warnings(const struct book *book)
{
	json_t *warning;
	size_t i;

	json_array_foreach(book->warnings, i, warning)
		keel_log(KEEL_LOG_WARNING, "policy warning", "text", json_string_value(warning), NULL);
}

int book_compile_modules(struct book *book, struct keel_buffer *error)
{
	const int ret = access_modules_compile(&book->engine, &book->arena, &book->modules);

	access_engine_update(&book->engine);
	if (ret)
		keel_buffer_printf(error, "%s: %s", book->path,
				   ret == -ENOSPC ? ACCESS_MODULES_EXCEEDED : strerror(-ret));
	return ret;
}

static int open_book(struct manager *m, const char *path, enum manager_occasion occasion, struct book **out,
		     struct keel_buffer *error)
{
	const bool saved = occasion == MANAGER_START && !access(m->settings->saved_policy, F_OK);
	const char *file = saved ? m->settings->saved_policy : path;
	KEEL_CLEANUP(free_book) struct book *book = calloc(1, sizeof(*book));
	int ret;

	if (!book)
		return -ENOMEM;
	keel_arena_init(&book->arena, POLICY_MEMORY);
	ret = book_read(book, file, saved);
	if (ret) {
		keel_buffer_printf(error, "%s: %s", file, strerror(-ret));
		return ret;
	}
	path = book->path;
	ret = policy_parse(&access_vocabulary, path, book->text, book->length, &book->arena, &book->policy, error);
	if (!ret)
		ret = access_modules_check(book->policy, path, error);
	if (!ret)
		ret = access_label_functions(&m->labels, book->policy, path, error);
	if (ret == -EINVAL || ret == -ENOMEM)
		return ret;
	if (!ret)
		ret = access_engine_init(&book->engine, book->policy, &m->labels, &book->arena);
	if (ret)
		keel_buffer_printf(error, "%s: %s", path,
				   ret == -ENOSPC ? "no identifiers are left for its domains and functions"
						  : strerror(-ret));
	else if (occasion != MANAGER_COMMAND)
		ret = revocation_apply(m, book, error);
	if (!ret)
		ret = book_compile_modules(book, error);
	if (ret)
		return ret;
	book->warnings = lint_policy(book->policy, &m->labels, path);
	*out = keel_take(book);
	return 0;
}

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
	/* until the swap, and if there is none, a function that is named from now on has the verdict that it had */
	int ret = manager_publish_labels(m);

	if (!ret && adds_cgroups)
		ret = enforcement_enable_cgroups(m->enforcement, &m->labels);
	if (ret) {
		keel_buffer_printf(error, "cannot preserve identifiers: %s", strerror(-ret));
		return ret;
	}
	ret = enforcement_prepare(m->enforcement, &book->modules, error);
	if (ret)
		return ret;
	/* under a predecessor's matrix, a new label would have no row yet */
	if (m->book || !enforcement_generation(m->enforcement))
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

int manager_load(struct manager *m, const char *path, enum manager_occasion occasion, struct keel_buffer *error)
{
	struct book *book = NULL;
	int ret;

	m->requests++;
	reclaim_if_scarce(m, true);
	ret = open_book(m, path, occasion, &book, error);
	if (m->enforcement && ret)
		manager_publish_labels(m);
	else if (m->enforcement)
		ret = manager_prepare_swap(m, book, error);
	if (!ret && occasion != MANAGER_START)
		ret = book_persist(book, m->settings, occasion, error);
	keel_count(ret ? &manager_metric.bad : &manager_metric.loaded);
	if (ret) {
		free_book(&book);
		record_write(m, json_pack("{s:s, s:s, s:s}", "event", "policy_refused", "policy", path, "why",
					  keel_buffer_text(error)));
		return ret;
	}
	if (m->enforcement) {
		if (manager_swap(m, &book->engine))
			keel_log(KEEL_LOG_ERROR, "cannot update the policy in spine.ko", NULL);
		if (occasion == MANAGER_COMMAND)
			enforcement_forgive(m->enforcement);
	}
	free_book(&m->book);
	m->book = book;
	record_write(m, json_pack("{s:s, s:s, s:I}", "event", "policy", "policy", book->path, "generation",
				  (json_int_t)(m->enforcement ? enforcement_generation(m->enforcement) : 0)));
	keel_log(KEEL_LOG_NOTICE, "policy loaded", "file", book->path, "rules", KEEL_N(book->policy->n_rules), NULL);
	book_log_warnings(book);
	return 0;
}

/* ---- labels ---------------------------------------------------------------------------------------------- */

static void on_decision(const struct osnc_access_record *record, const char *function, void *arg)
{
	if (record->event == OSNC_ACCESS_TRANSFER)
		record_transfer(arg, record);
	else
		record_decision(arg, record, function);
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
}

static void on_beat(evutil_socket_t fd, short what, void *arg)
{
	struct manager *m = arg;

	if (m->enforcement)
		enforcement_beat(m->enforcement);
	reclaim_if_scarce(m, true);
	if (m->spine)
		spine_beat(m->spine);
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
		ret = open_book(&m, settings->policy, MANAGER_COMMAND, &m.book, error);
	manager_end(&m);
	return ret;
}

int manager_start(struct manager *m, struct keel_buffer *error)
{
	const struct policyd_settings *s = m->settings;
	const struct enforcement_face face = { on_decision, meeting_process, on_module, m };
	const struct spine_face modules = { meeting_extension, on_function, on_decision, m };
	const struct timeval second = { .tv_sec = 1 };
	struct event_base *base = keel_service_base(m->service);
	unsigned sids = (unsigned)s->identifiers;
	int ret = 0;

	keel_arena_init(&m->arena, 0);
	if (*s->audit_path)
		ret = audit_open(s->audit_path, s->audit_key, (unsigned)s->audit_every, &m->audit, error);
	if (!ret && s->enforce)
		ret = enforcement_open(s->pins, sids, &face, &m->enforcement, error);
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
	ret = manager_load(m, s->policy, MANAGER_START, error);
	/* an older life's matrix decides as before: the daemon lives, so that the policy can be mended */
	if (ret && m->enforcement && enforcement_generation(m->enforcement)) {
		keel_log(KEEL_LOG_ERROR, "policy refused; the kernel keeps the previous one", "why",
			 keel_buffer_text(error), NULL);
		ret = 0;
	}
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
		ret = spine_open(enforcement_state_fd(m->enforcement), enforcement_vectors_fd(m->enforcement), &modules,
				 &m->spine);
		if (ret)
			return ret;
		/* before the control socket opens, so that the first revocation finds every extension labelled */
		spine_sync(m->spine);
		m->questions = event_new(base, spine_fd(m->spine), EV_READ | EV_PERSIST, on_questions, m);
		if (!m->questions || event_add(m->questions, NULL))
			return -ENOMEM;
	}
	return 0;
}

void manager_end(struct manager *m)
{
	if (m->records)
		event_free(m->records);
	if (m->questions)
		event_free(m->questions);
	if (m->beat)
		event_free(m->beat);
	spine_close(&m->spine);
	enforcement_close(&m->enforcement);
	audit_close(&m->audit);
	free_book(&m->book);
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
