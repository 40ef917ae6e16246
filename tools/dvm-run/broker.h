/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs an application whose JDK, JARs and policy come from a broker. */
#ifndef DVM_RUN_BROKER_H
#define DVM_RUN_BROKER_H

struct broker_options {
	const char *url;
	const char *site;  /* NULL: the default file */
	const char *cache; /* NULL: the default directory */
	const char *jdk;   /* NULL: the broker's choice */
	const char **fetch;
};

/* Returns the exit status of dvm-run. */
int broker_run(const struct broker_options *options, char *const *arguments);

#endif
