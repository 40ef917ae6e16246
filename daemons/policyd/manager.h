/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The policy in force, the labels that outlive it, and what the kernel reports. Main thread only. */
#ifndef POLICYD_MANAGER_H
#define POLICYD_MANAGER_H

#include <event2/event.h>

#include "daemons/policyd/audit/audit.h"
#include "daemons/policyd/enforcement.h"
#include "daemons/policyd/preloaded.h"
#include "daemons/policyd/rebuild.h"
#include "daemons/policyd/settings.h"
#include "daemons/policyd/spine.h"
#include "daemons/policyd/trial.h"
#include "tools/lib/keel/control.h"
#include "tools/lib/keel/metric.h"
#include "tools/lib/keel/service.h"

/* A policy with all that belongs to it. */
struct book {
	struct keel_arena arena;
	const struct policy *policy;
	struct access_engine engine;
	struct access_module_table modules, digests, devices;
	char *path;
	const char *text; /* in the arena */
	size_t length;
	json_t *signers;  /* see signers_resolve(); empty unless the policy depends on the installed modules */
	json_t *warnings; /* array of strings */
};

enum manager_occasion {
	MANAGER_START,   /* leaves the saved policy as it is */
	MANAGER_RELOAD,  /* SIGHUP */
	MANAGER_COMMAND, /* policyctl load: clears the revocations */
};

struct book_source {
	const char *file;
	const struct book *active; /* its text is compiled again, and file is only its name */
	json_t *signers;           /* already found, for book.signers; NULL: none */
	bool saved;                /* in the format of saved.h */
	bool configured;           /* the file of the setting policy */
};

struct follower;

struct manager {
	struct keel_service *service;
	const struct policyd_settings *settings;
	struct keel_arena arena; /* of the labels */
	struct access_labels labels;
	struct book *book;
	char *policy_error;              /* why the configured or the saved policy was refused; NULL: it was not */
	char *audit_error;               /* why the audit file cannot be opened; NULL: it can */
	int audit_write_error;           /* of the last record; 0 or -errno */
	struct enforcement *enforcement; /* NULL: enforcement.load is false */
	struct audit *audit;             /* NULL: audit.path is empty, or see audit_error */
	struct keel_control *control;
	struct follower *followers;
	struct spine *spine;            /* NULL: as enforcement */
	struct preloaded *preloaded;    /* NULL: as enforcement, and during the start */
	struct rebuild_watch *rebuilds; /* NULL until a policy has signers */
	json_t *selftest;               /* the last result of trial_run(); NULL: as enforcement */
	struct trial_scope tried;       /* of selftest */
	int tried_spine;                /* spine_instance() of selftest */
	struct event *records, *beat, *questions;
	unsigned requests;       /* for labels, and policy loads, since SIDs were last reclaimed */
	unsigned since;          /* seconds since the last checkpoint */
	unsigned repeat_seconds; /* since record_flush_repeats() */
	uint64_t repeat_file;    /* audit_file_start() at that time */
};

/* clang-format off */
#define MANAGER_METRICS(X) \
	X(COUNTER, loaded,      "policyd_policies_total", "result=\"loaded\"", "Attempts to load a policy, by result.") \
	X(COUNTER, bad,         "policyd_policies_total", "result=\"refused\"", "Attempts to load a policy, by result.") \
	X(COUNTER, unrecorded,  "policyd_audit_failures_total", NULL, "Audit records that could not be written.") \
	X(COUNTER, exhausted,   "policyd_exhausted_total", NULL, "Label requests that failed because all identifiers were in use.") \
	X(COUNTER, reclaimed,   "policyd_reclaimed_total", NULL, "Identifiers that were freed for reuse.") \
	X(GAUGE,   unsent,      "policyd_extension_records_lost", NULL, "Records that spine.ko could not send or rate-limited.") \
	X(GAUGE,   unlet,       "policyd_extensions_refused", NULL, "Extensions that spine.ko refused because of the policy.") \
	X(GAUGE,   identifiers, "policyd_identifiers", NULL, "Security identifiers in use.") \
	X(GAUGE,   policy_error, "policyd_policy_error", NULL, "1 if the configured policy was refused at the last attempt.") \
	X(GAUGE,   settings_error, "policyd_settings_error", NULL, "1 while the last good settings replace an unusable settings file.") \
	X(GAUGE,   selftest_failures, "policyd_selftest_failures", NULL, "Kinds of operation that failed the last self-test.") \
	X(GAUGE,   generation,  "policyd_generation", NULL, "Access matrices activated since boot.")
/* clang-format on */

#define MANAGER_FIELD_COUNTER(name) _Atomic uint64_t name;
#define MANAGER_FIELD_GAUGE(name) _Atomic int64_t name;

struct manager_metrics {
#define X(kind, field, name, label, help) MANAGER_FIELD_##kind(field)
	MANAGER_METRICS(X)
#undef X
	_Atomic uint64_t kernel[OSNC_ACCESS_COUNTER_COUNT];
};

extern struct manager_metrics manager_metric;

/* Opens what the settings name, and loads the policy. 0 or -errno with error; manager_end() in any case. */
int manager_start(struct manager *m, struct keel_buffer *error);
void manager_end(struct manager *m);
/* Makes new SIDs known to the kernel, under the active policy. Returns 0, or -errno if they must not be used. */
int manager_publish_labels(struct manager *m);
/* The steps before manager_swap() that can fail. Returns 0, or -errno with error. */
int manager_prepare_swap(struct manager *m, struct book *book, struct keel_buffer *error);
/* Puts the engine's decisions in force: none is made by older ones from the return on. -EIO: spine.ko did not say so. */
int manager_swap(struct manager *m, const struct access_engine *engine);
/*
 * Reads a policy and puts it into force. On failure the old one stays. 0 or -errno with error.
 */
int manager_load(struct manager *m, const char *path, enum manager_occasion occasion, struct keel_buffer *error);
/* Parses and compiles the policy file without loading it. Returns 0, or -errno with error. */
int manager_check_policy(const struct policyd_settings *settings, struct keel_buffer *error);
/* Everything that is counted, as Prometheus text. */
int manager_metrics_write(struct manager *m, struct keel_buffer *out);

/* book.c; the functions with an error return 0 or -errno. */
int book_open(struct manager *m, const struct book_source *source, enum manager_occasion occasion, struct book **out,
	      struct keel_buffer *error);
void book_free(struct book **book);
/* Builds the tables of modules, digests and devices for the policy and its revocations. */
int book_compile_tables(struct book *book, struct keel_buffer *error);
/* Makes the next start activate this policy, or adds a warning that it will not. */
int book_persist(struct book *book, const struct policyd_settings *settings, enum manager_occasion occasion,
		 struct keel_buffer *error);
/* A failure becomes a warning. */
void book_keep_as_last_good(struct book *book, const struct policyd_settings *settings);
void book_log_warnings(const struct book *book);
bool path_is_configured(const char *path, const struct policyd_settings *settings);

/* record.c */
/* Makes the folder of a file that policyd creates, if its parent exists. */
void manager_make_folder(const char *path);
/* Opens the audit file. Returns 0, or -errno with error. */
int record_start(struct manager *m, struct keel_buffer *error);
/* The same, but a failure is only logged and kept in audit_error. */
void record_try_start(struct manager *m);
/* Notices a rotation or a deletion by another program. */
void record_follow_file(struct manager *m);
/* An audit record goes to the file, the journal and the followers; the reference is taken. */
void record_write(struct manager *m, json_t *event);
/* Copies a name, with a question mark for each byte that is not printable ASCII. */
void record_sanitize(char *out, const char *name, size_t size);
/* function: see enforcement.h. */
void record_decision(struct manager *m, const struct osnc_access_record *record, const char *function);
void record_repeats(const struct osnc_access_decision *decision, uint64_t count, void *arg);
/* Writes the counts of repeated decisions; the next occurrence of each is recorded again. */
void record_flush_repeats(struct manager *m);
/* Does so if it is due; called each second. */
void record_expire_repeats(struct manager *m);
void record_module(struct manager *m, const struct osnc_module_record *record);
/* The first time that the policy has an extension act as another domain. */
void record_transfer(struct manager *m, const struct osnc_access_record *record);

/* revocation.c */
/* Takes back what access_revoke() says, in kernel and policy: no decision is made from the return on that allows it. 0 or -errno with error. */
int manager_revoke(struct manager *m, const char *subject, const char *object, const char *operation,
		   struct keel_buffer *error);
/* Has a policy that is to come into force keep to what was revoked. 0 or -errno with error. */
int revocation_apply(struct manager *m, struct book *book, struct keel_buffer *error);

/* meeting.c: labels for whom the kernel meets. What is new has its row and column in the matrix before anybody has the label. */
void meeting_process(const struct osnc_access_execution *request, void *arg);
unsigned meeting_extension(bool extension, const char *name, unsigned owner, void *arg);

/* reclaim.c */
/* The first SID of the last quarter, which is kept for subjects that attempt a mediated operation. */
unsigned reclaim_reserve(const struct access_labels *labels);
/* Frees unused SIDs if few are left: after enough label requests to pay for the pause or, if eager, after any. */
void reclaim_if_scarce(struct manager *m, bool eager);

/* selftest.c */
/* Tries the enforcement, which must exist, and reports the result. */
void selftest_run(struct manager *m);
/* These do so again if the kinds have changed, after a load of a policy or of spine.ko. Rules make no difference. */
void selftest_follow_policy(struct manager *m);
void selftest_follow_spine(struct manager *m);
bool selftest_has_passed(const struct manager *m);
/* Adds the members enforced, unenforced and, after a failure, remedy. */
void selftest_describe(const struct manager *m, json_t *answer);

/* control.c */
int control_start(struct manager *m);
void control_follow(struct manager *m, json_t *event);
void control_end(struct manager *m);

#endif
