/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of subcommands. Each works on policy files itself, or asks policyd. */
#ifndef POLICYCTL_COMMAND_H
#define POLICYCTL_COMMAND_H

#include <jansson.h>
#include <stdbool.h>

#include "tools/lib/keel/subcommand.h"
#include "tools/lib/keel/paths.h"

#define DEFAULT_SOCKET "/run/osnc/policyd"
#define DEFAULT_AUDIT "/var/log/osnc/audit"
#define DEFAULT_KEY "/var/lib/osnc/audit.key.pub"
#define DEFAULT_POLICY OSNC_SYSCONFDIR "/osnc/access.policy"

/* Exit statuses. */
enum { DONE, REFUSED, USAGE, UNREACHED };

struct given {
	bool json;
	const char *policy;
	const char *socket;
	const char *key;
	const char *subject;
};

struct command {
	struct keel_subcommand sub;
	/* Fills the answer; prints it as text too, unless --json is given. Returns the exit status. */
	int (*run)(const struct given *given, char **operands, int n, json_t *answer);
};

extern const struct keel_subcommands commands; /* of struct command */

/* question.c: what a policy file says */
/* Prints an array of strings to the standard error; NULL is empty. */
void warnings_print(const json_t *warnings);
int run_check(const struct given *given, char **operands, int n, json_t *answer);
int run_explain(const struct given *given, char **operands, int n, json_t *answer);
int run_who_can(const struct given *given, char **operands, int n, json_t *answer);
int run_diff(const struct given *given, char **operands, int n, json_t *answer);

/* inspect.c, learn.c */
int run_inspect(const struct given *given, char **operands, int n, json_t *answer);
int run_learn(const struct given *given, char **operands, int n, json_t *answer);

/* daemon.c: what policyd does */
int run_status(const struct given *given, char **operands, int n, json_t *answer);
int run_selftest(const struct given *given, char **operands, int n, json_t *answer);
int run_load(const struct given *given, char **operands, int n, json_t *answer);
int run_revoke(const struct given *given, char **operands, int n, json_t *answer);
int run_follow(const struct given *given, char **operands, int n, json_t *answer);
/* The audit files that the operands name or, without any, the default file after its archives; a new array. */
json_t *audit_operands(char **operands, int n);
int run_verify(const struct given *given, char **operands, int n, json_t *answer);

#endif
