// SPDX-License-Identifier: GPL-2.0-or-later
/* The names in a JVM policy. DvmOperation.java and DvmTarget.java use the same ones. */
#include <errno.h>
#include <string.h>

#include "jvm-broker/security/security.h"
#include "tools/lib/keel/cleanup.h"

#define NAMES(...) ((const char *const[]){ __VA_ARGS__ })
#define FACTS(...) .facts = NAMES(__VA_ARGS__), .n_facts = KEEL_COUNT(NAMES(__VA_ARGS__))
#define OPERATIONS(...) .operations = NAMES(__VA_ARGS__), .n_operations = KEEL_COUNT(NAMES(__VA_ARGS__))

static const struct policy_class classes[SECURITY_CLASS_COUNT] = {
	[SECURITY_CLASS_CODE] = { .name = "code", FACTS("jar", "sha256"), .subject = true },
	[SECURITY_CLASS_FILE] = { .name = "file",
				  FACTS("path"),
				  OPERATIONS("read", "write", "delete", "execute", "link", "load") },
	[SECURITY_CLASS_SOCKET] = { .name = "socket",
				    FACTS("host", "port", "path"),
				    OPERATIONS("connect", "listen", "resolve") },
	[SECURITY_CLASS_LIBRARY] = { .name = "library", FACTS("name"), OPERATIONS("load") },
	[SECURITY_CLASS_CLASS] = { .name = "class", FACTS("name", "jar"), OPERATIONS("reflect") },
	[SECURITY_CLASS_JVM] = { .name = "jvm", OPERATIONS("exit", "native", "manage") },
	[SECURITY_CLASS_METHOD] = { .name = "method", FACTS("class", "name") },
	[SECURITY_CLASS_DOMAIN] = { .name = "domain", FACTS("name") },
	[SECURITY_CLASS_PROPERTY] = { .name = "property", FACTS("name"), OPERATIONS("read", "write") },
	[SECURITY_CLASS_ENVIRONMENT] = { .name = "environment", FACTS("name"), OPERATIONS("read") },
	[SECURITY_CLASS_TLS] = { .name = "tls", FACTS("name"), OPERATIONS("write") },
	[SECURITY_CLASS_PERMISSION] = { .name = "permission", FACTS("class", "name"), OPERATIONS("use") },
};

/* clang-format off */
const char *const security_standard_properties[] = {
	"file.separator", "line.separator", "path.separator", "os.arch", "os.name", "os.version",
	"java.class.version", "java.vendor", "java.vendor.url", "java.version",
	"java.specification.maintenance.version", "java.specification.name", "java.specification.vendor",
	"java.specification.version", "java.vm.name", "java.vm.vendor", "java.vm.version",
	"java.vm.specification.name", "java.vm.specification.vendor", "java.vm.specification.version", NULL,
};
/* clang-format on */

const struct policy_vocabulary security_vocabulary = {
	.classes = classes,
	.n = SECURITY_CLASS_COUNT,
	.domain = SECURITY_CLASS_DOMAIN,
};

uint32_t security_operation(unsigned class, const char *name)
{
	const int bit = policy_operation_find(&classes[class], name, strlen(name));

	return bit < 0 ? 0 : 1u << bit;
}

bool security_class_has_type(const struct policy *policy, unsigned class)
{
	for (const struct policy_group *group = policy->groups; group; group = group->next)
		for (const struct policy_matcher *matcher = group->matchers; matcher; matcher = matcher->next)
			if (matcher->class == class)
				return true;
	return false;
}

bool security_class_is_checked(const struct policy *policy, unsigned class)
{
	return !security_class_is_setting(class) || security_class_has_type(policy, class);
}

static const char *const mode_names[] = {
	[SECURITY_ENFORCE] = "enforce",
	[SECURITY_AUDIT] = "audit",
	[SECURITY_LEARN] = "learn",
};

const char *security_mode_name(enum security_mode mode)
{
	return mode_names[mode];
}

int security_mode_parse(const char *name)
{
	for (unsigned i = 0; i < KEEL_COUNT(mode_names); i++)
		if (!strcmp(name, mode_names[i]))
			return (int)i;
	return -EINVAL;
}
