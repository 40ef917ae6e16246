// SPDX-License-Identifier: GPL-2.0-or-later
/* The rights with which code can escape a policy: LIMITATIONS in dvm-policy(5). */
#include "jvm-broker/security/pattern.h"
#include "tools/lib/keel/cleanup.h"

static bool class_may_be_in_jdk(const struct policy_object *target)
{
	static const char *const packages[] = { "java.*", "javax.*", "jdk.*", "sun.*", "com.sun.*" };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer common = { 0 };

	if (target->facts[SECURITY_REFLECT_JAR])
		return false;
	for (size_t i = 0; i < KEEL_COUNT(packages); i++)
		if (pattern_intersect(packages[i], target->facts[0] ?: "*", &common))
			return true;
	return false;
}

uint32_t security_trust_operations(const struct policy_object *target)
{
	const unsigned class = target->class;
	uint32_t operations = security_operation(class, "load") | security_operation(class, "execute") |
			      security_operation(class, "native") | security_operation(class, "manage");

	if (class == SECURITY_CLASS_CLASS && class_may_be_in_jdk(target))
		operations |= security_operation(class, "reflect");
	if (class == SECURITY_CLASS_FILE && pattern_covers(target->facts[0] ?: "*", "/*"))
		operations |= security_operation(class, "write");
	return operations;
}
