/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Builds an application's class data sharing (CDS) archive with the secured JDK, and keeps it in the cache. */
#ifndef JVM_BROKER_BROKER_CENTRAL_CDS_H
#define JVM_BROKER_BROKER_CENTRAL_CDS_H

#include "jvm-broker/broker/central/central.h"

struct cds_input {
	const char *key;
	const char *jdk;        /* its directory */
	const json_t *files;    /* each has a path; the first n are the class path */
	struct cached *objects; /* their content; the build takes the descriptors */
	size_t n;
	const char *classes; /* the client's class list, deflated, in base64 */
	bool aot;            /* link the classes ahead of time (JEP 483) */
};

/* Starts a build on a worker, unless one is running. The result is logged. */
void cds_build(struct central *central, const struct cds_input *input);
/* Opens the archive with this key, if it exists. */
bool cds_find(struct central *central, const char *key, struct cached *out);

#endif
