/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs an application whose JDK, JARs and policy come from a broker. */
#ifndef DVM_RUN_BROKER_H
#define DVM_RUN_BROKER_H

#include "tools/dvm-run/landlock.h"

struct broker_options {
	const char **urls; /* NULL-terminated */
	const char *site;  /* NULL: the default file */
	const char *cache; /* NULL: the default directory */
	const char *jdk;   /* a name, or with a slash a local copy of the broker's choice; NULL: that choice */
	const char **fetch;
	enum landlock_scope landlock;
};

/* Returns the exit status of dvm-run. With arguments NULL, it serves the parent process, a JVM of the JDK in jdk. */
int broker_run(const struct broker_options *options, char *const *arguments);

#endif
