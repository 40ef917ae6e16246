/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Internal to learn.c, mask.c and generalize.c. */
#ifndef JVM_BROKER_SECURITY_LEARNER_H
#define JVM_BROKER_SECURITY_LEARNER_H

#include "jvm-broker/security/security.h"

/* One operation that one subject needs on one target. */
struct learner_need {
	const char *subject; /* a domain of the base policy, or the location of code without a domain */
	bool has_domain;
	const char *type;            /* of the base policy, or NULL */
	struct policy_object target; /* attributes are patterns */
	unsigned operation;          /* index in the target's class */
};

static inline bool need_is(const struct learner_need *need, const char *operation)
{
	return !strcmp(security_vocabulary.classes[need->target.class].operations[need->operation], operation);
}

/* Replaces generated names by patterns, and ports that the kernel chose by a range. Returns 0 or -ENOMEM. */
int learner_mask(struct learner_need *needs, size_t n, const struct security_host *host, struct keel_arena *arena);
/* Replaces paths by patterns for whole directories; reorders the needs. Returns 0 or -ENOMEM. */
int learner_generalize(struct learner_need *needs, size_t n, struct keel_arena *arena);

#endif
