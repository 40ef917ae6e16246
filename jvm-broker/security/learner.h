/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Internal to learn.c, java_learn.c, mask.c and generalize.c. */
#ifndef JVM_BROKER_SECURITY_LEARNER_H
#define JVM_BROKER_SECURITY_LEARNER_H

#include "jvm-broker/security/security.h"

/* One operation that one subject needs on one target. */
struct learner_need {
	const char *subject; /* a domain of the base policy, or the location of code without a domain */
	bool has_domain;
	const char *type;               /* of the base policy, or NULL */
	struct policy_object target;    /* attributes are patterns */
	unsigned operation;             /* index in the target's class */
	const struct java_entry *entry; /* under a java.policy: the permission that it stands for */
};

/* The circumstances of the run, from which the learner guesses the names and ports of the next. */
struct learner_run {
	struct security_host host;
	bool has_free_port;           /* the kernel has chosen a port for a JVM */
	struct keel_buffer processes; /* of const char *: the JVMs' process IDs */
	struct keel_buffer links;     /* of const char *: patterns for the targets of links that a deployment moves */
};

static inline bool need_is(const struct learner_need *need, const char *operation)
{
	return !strcmp(security_vocabulary.classes[need->target.class].operations[need->operation], operation);
}

/* Appends the need, and any that it implies for the next run. A failure stays in the buffer. */
void learner_need_append(struct keel_buffer *needs, const struct learner_need *need);
/* Replaces generated names by patterns, and ports that the kernel chose by a range. Returns 0 or -ENOMEM. */
int learner_mask(struct learner_need *needs, size_t n, const struct learner_run *run, struct keel_arena *arena);
/* Whether the directory, which is the first len bytes of the path, belongs to no single application. */
bool learner_directory_is_shared(const char *path, size_t len);
/* Replaces paths by patterns for whole directories; reorders the needs. Returns 0 or -ENOMEM. */
int learner_generalize(struct learner_need *needs, size_t n, struct keel_arena *arena);

/* Appends the grants for n texts that the JVM has written, and reorders the texts. Returns 0 or -ENOMEM. */
int java_learned_write(const char **texts, size_t n, const struct learner_run *run, struct keel_arena *arena,
		       struct keel_buffer *out);

#endif
