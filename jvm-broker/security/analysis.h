/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a JVM policy means, without a JVM: its ineffective parts, single decisions, and the effect of a change. */
#ifndef JVM_BROKER_SECURITY_ANALYSIS_H
#define JVM_BROKER_SECURITY_ANALYSIS_H

#include "jvm-broker/security/security.h"

enum security_check_flags {
	SECURITY_CHECK_LINKS = 1 << 0, /* the policy is for this host, so its symbolic links count */
	SECURITY_CHECK_TRUST = 1 << 1, /* add a note for each grant of full trust */
};

/* Appends lines "PREFIX NAME:LINE:COLUMN: warning: ..." and "... note: ...". Returns the number of warnings. */
unsigned security_check(const struct policy *policy, const char *prefix, const char *name, unsigned flags,
			struct keel_buffer *out);

/* The operations of the class that amount to full trust on an object with these attributes, which may be patterns. */
uint32_t security_trust_operations(const struct policy_object *target);

/* The object's domain or type, as the gate finds it; NULL if it has none. */
const struct policy_group *security_group_find(const struct policy *policy, const struct policy_object *object);
bool security_rule_applies(const struct policy_rule *rule, const struct policy_group *domain,
			   const struct policy_group *type);
/* The operations of the class that the rules with this effect name. domain and type may be NULL. */
uint32_t security_operations(const struct policy *policy, enum policy_effect effect, const struct policy_group *domain,
			     const struct policy_group *type, unsigned class);
/* Appends the names, separated by commas. */
void security_operations_write(unsigned class, uint32_t operations, struct keel_buffer *out);

struct security_access {
	const char *code;      /* a domain, the absolute path of a JAR, or an object of the class code */
	const char *operation; /* its name */
	const char *target;    /* an object, or the absolute path of a file */
};

/* Appends the decision and its reasons. Returns 1 if the access succeeds, 0 if not, or -errno with error. */
int security_explain(const struct policy *policy, const struct security_access *access, struct keel_buffer *out,
		     struct keel_buffer *error);

/* Appends a line for each right that code loses or gains. Returns 0, or -E2BIG or -ENOMEM with error. */
int security_diff(const struct policy *before, const struct policy *after, struct keel_buffer *out,
		  struct keel_buffer *error);

#endif
