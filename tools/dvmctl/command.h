/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of subcommands: each takes its options and operands and returns the exit status. */
#ifndef DVMCTL_COMMAND_H
#define DVMCTL_COMMAND_H

#include <stdbool.h>
#include <stdint.h>

#include "tools/lib/keel/subcommand.h"

enum {
	EXIT_DONE = 0,
	EXIT_REFUSED = 1, /* something was read and is not as it should be */
	EXIT_USAGE = 2,
	EXIT_UNREAD = 3, /* an operand could not be read at all */
};

#define BROKER_SOCKET "/run/jvm-broker/control"

/* Every option of every subcommand; a subcommand's rows say which it takes. */
struct given {
	bool json;
	bool quiet;
	bool all;
	bool identity;
	bool failing; /* put a class that throws in the place of one that is unsound */
	bool verify_each;
	bool told; /* hooks get the method's name */
	const char *only, *except;
	const char *entry_hook, *exit_hook, *guard; /* CLASS.METHOD */
	const char *calls;                          /* that are guarded: patterns with commas between; NULL = all */
	const char *output;
	bool meter, certify;
	const char *runtime;                       /* package */
	uint64_t work, octets, threads, resources; /* limits; 0 = none */
	const char *class_path;                    /* elements with colons between; NULL = none */
	const char *profile;                       /* NULL = hotspot17 */
	uint64_t release;                          /* of Java; 0 = 17 */
	uint64_t jobs;                             /* 0 = one a processor */
	const char *socket;                        /* of a broker; NULL = BROKER_SOCKET */
	const char *reason;                        /* of a revocation */
	const char **properties;                   /* NAME=VALUE; NULL-terminated, or NULL */
	const char *group;                         /* of clients; NULL = the site */
	const char *javac;                         /* the JDK that compiles the gate; NULL = the one being secured */
	const char **hosts;                        /* patterns; NULL-terminated, or NULL */
	uint64_t watch;                            /* seconds; 0 = the default */
	bool dry_run;
	bool audit, learn, renew, remove, previous;
};

struct command {
	struct keel_subcommand sub;
	int (*run)(const struct given *given, char **operands, int n);
};

extern const struct keel_subcommands commands; /* of struct command */

/* broker.c */
int run_broker_compare(const struct given *given, char **operands, int n);
int run_broker_drop(const struct given *given, char **operands, int n);
int run_broker_explain(const struct given *given, char **operands, int n);
int run_broker_flush(const struct given *given, char **operands, int n);
int run_broker_policy(const struct given *given, char **operands, int n);
int run_broker_status(const struct given *given, char **operands, int n);
/* central.c */
int run_broker_use(const struct given *given, char **operands, int n);
int run_broker_audit(const struct given *given, char **operands, int n);
int run_broker_clients(const struct given *given, char **operands, int n);
int run_broker_enroll(const struct given *given, char **operands, int n);
int run_broker_groups(const struct given *given, char **operands, int n);
int run_broker_learned(const struct given *given, char **operands, int n);
int run_broker_unenroll(const struct given *given, char **operands, int n);
int run_broker_jdks(const struct given *given, char **operands, int n);
int run_broker_library(const struct given *given, char **operands, int n);
int run_broker_password(const struct given *given, char **operands, int n);
int run_broker_publish(const struct given *given, char **operands, int n);
int run_broker_published(const struct given *given, char **operands, int n);
int run_unrevoke(const struct given *given, char **operands, int n);
/* dump.c */
int run_class_dump(const struct given *given, char **operands, int n);
/* diff.c */
int run_class_diff(const struct given *given, char **operands, int n);
/* explain.c */
int run_class_explain(const struct given *given, char **operands, int n);
/* flaw.c */
int run_broker_advisories(const struct given *given, char **operands, int n);
int run_revoke(const struct given *given, char **operands, int n);
int run_stop(const struct given *given, char **operands, int n);
/* jdk.c */
int run_jdk_secure(const struct given *given, char **operands, int n);
/* policy.c */
int run_policy_check(const struct given *given, char **operands, int n);
int run_policy_diff(const struct given *given, char **operands, int n);
int run_policy_explain(const struct given *given, char **operands, int n);
int run_policy_import(const struct given *given, char **operands, int n);
/* rewrite.c */
int run_class_rewrite(const struct given *given, char **operands, int n);
/* runtime.c */
int run_class_runtime(const struct given *given, char **operands, int n);
/* verify.c */
int run_class_verify(const struct given *given, char **operands, int n);

#endif
