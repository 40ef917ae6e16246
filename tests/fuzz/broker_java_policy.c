// SPDX-License-Identifier: GPL-2.0-or-later
/* Any bytes as a java.policy file. Its translation must be a valid policy that does not differ from itself. */
#include <assert.h>
#include <errno.h>

#include "jvm-broker/security/security.h"
#include "tools/lib/keel/cleanup.h"

int LLVMFuzzerTestOneInput(const uint8_t *in, size_t n);

int LLVMFuzzerTestOneInput(const uint8_t *in, size_t n)
{
	static const char *const properties[] = { "home=/opt/a\"b*", "empty=", "port=80", NULL };
	KEEL_CLEANUP(security_import_exit) struct security_import import = { properties, "" };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer said = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer changes = { 0 };
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena = { 0 };
	const struct policy *policy;
	int ret;

	if (!n)
		return 0;
	security_is_java_policy((const char *)in, n);
	ret = security_import(&import, &(struct security_policy){ "java.policy", (const char *)in, n }, &said);
	assert(!ret || (ret == -EINVAL && said.len));
	if (ret)
		return 0;
	ret = security_parse(&(struct security_policy){ "imported", keel_buffer_text(&import.text), import.text.len },
			     &arena, &policy, &said);
	assert(!ret);
	security_check(policy, "", "imported", SECURITY_CHECK_TRUST, &said);
	security_diff(policy, policy, &changes, &said);
	assert(!changes.len);
	return 0;
}
