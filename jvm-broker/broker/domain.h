/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The entries of policy.limits: a domain, its JARs and its limits. */
#ifndef JVM_BROKER_BROKER_DOMAIN_H
#define JVM_BROKER_BROKER_DOMAIN_H

#include "jvm-broker/rewrite/runtime.h"
#include "tools/lib/keel/buffer.h"

#define DOMAIN_JARS_SIZE 4096

/* One entry of policy.limits; 0 = not given */
struct domain_limits {
	char name[REWRITE_DOMAIN_MAX + 1];
	char jars[DOMAIN_JARS_SIZE]; /* shell patterns of paths, with commas between */
	uint64_t work, memory, threads, resources;
};

/* Returns 0, or -errno with error. */
int domain_limits_parse(const char *entry, struct domain_limits *out, struct keel_buffer *error);

#endif
