/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A Landlock ruleset for the JVM and its descendants: the policy's files and ports, and those that a JVM needs. */
#ifndef DVM_RUN_LANDLOCK_H
#define DVM_RUN_LANDLOCK_H

#include "jvm-broker/security/security.h"

enum landlock_scope { LANDLOCK_OFF, LANDLOCK_FILES, LANDLOCK_ALL };

/* Returns the scope with this name, or -EINVAL. */
int landlock_scope_parse(const char *name);

/*
 * Returns the ruleset's descriptor, or -errno with a message appended to error. Warns on standard error about what
 * stays unconfined. The arguments are those of java.
 */
int landlock_build(enum landlock_scope scope, const struct security_reach *reach, const char *jdk,
		   char *const *arguments, struct keel_buffer *error);

/* Confines the calling thread; safe after fork(). Returns 0, or -1 with errno. */
int landlock_enter(int ruleset);

#endif
