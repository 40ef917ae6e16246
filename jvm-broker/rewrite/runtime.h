/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What rewritten classes call: a few small classes, made here and not by a compiler. They are of version 49, so any virtual machine since Java 5 has them. */
#ifndef JVM_BROKER_REWRITE_RUNTIME_H
#define JVM_BROKER_REWRITE_RUNTIME_H

#include "jvm-broker/rewrite/rewrite.h"

/* clang-format off */
/*        NAME        class        description (manual) */
#define REWRITE_RUNTIME(X) \
	X(METER,      "Meter",     "counts resource use, and throws on every call once a limit is exceeded") \
	X(EXHAUSTED,  "Exhausted", "the Error that it throws") \
	X(CERTIFIER,  "Certifier", "runs deferred link checks") \
	X(GUARD,      "Guard",     "guard hooks: refuse throws a SecurityException that names the call, tell prints it to standard error")
/* clang-format on */

enum rewrite_runtime {
#define X(name, class, text) REWRITE_RUNTIME_##name,
	REWRITE_RUNTIME(X)
#undef X
		REWRITE_RUNTIME_N
};

/* What may be used until the virtual machine ends; REWRITE_UNLIMITED: any amount */
struct rewrite_limits {
	int64_t work;      /* calls of methods, and rounds of loops */
	int64_t octets;    /* allocated */
	int64_t threads;   /* started */
	int64_t resources; /* opened */
};
#define REWRITE_UNLIMITED INT64_MAX

#define REWRITE_PACKAGE_MAX 200       /* octets of the runtime's package */
#define REWRITE_DOMAIN_MAX 48         /* bytes of a domain's name */
#define REWRITE_DOMAIN_METER "Meter$" /* followed by that name: the class of the domain's meter */

/* "Meter" */
const char *rewrite_runtime_name(enum rewrite_runtime which);
/* Is it the name of one of them in package ("a/b/", at most REWRITE_PACKAGE_MAX octets)? */
bool rewrite_runtime_has(const char *package, struct classfile_text name);
/* Appends the class file, in a package "" or "a/b/"; limits: the meter's. NONE or why not. */
enum rewrite_reason rewrite_runtime_emit(enum rewrite_runtime which, const char *package,
					 const struct rewrite_limits *limits, struct keel_arena *arena,
					 struct keel_buffer *out);
/* The same for the meter of one domain. */
enum rewrite_reason rewrite_runtime_emit_domain(const char *package, const char *domain,
						const struct rewrite_limits *limits, struct keel_arena *arena,
						struct keel_buffer *out);

#endif
