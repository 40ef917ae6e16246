/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Running an application under a policy file. */
#ifndef DVM_RUN_LOCAL_H
#define DVM_RUN_LOCAL_H

#include "tools/dvm-run/landlock.h"

/* As env(1): a status that applications rarely use. */
#define EXIT_LAUNCHER 125

struct local_options {
	const char *jdk;
	const char *policy;   /* NULL in learn mode: start from an empty policy */
	const char *audit;    /* NULL: print decisions to standard error */
	const char *output;   /* of learn mode */
	const char **revoked; /* NULL-terminated, or NULL */
	enum security_mode mode;
	enum landlock_scope landlock;
};

/*
 * Runs java with the arguments, or if they are NULL serves the calling JVM in the background.
 * Returns its exit status, or EXIT_LAUNCHER after printing an error.
 */
int local_run(const struct local_options *options, char *const *arguments);

#endif
