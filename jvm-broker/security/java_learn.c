// SPDX-License-Identifier: GPL-2.0-or-later
/* Learn mode under a java.policy: one grant for each code base. */
#include <errno.h>
#include <stdlib.h>

#include "jvm-broker/security/java_policy.h"
#include "tools/lib/keel/cleanup.h"

#define BODY_START " { "
#define BODY_END " };"

static int text_compare(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Code in the JVM chooses the names, and a record may be cut short. Returns NULL unless it is one permission. */
static const struct java_grant *grant_parse(const char *text, struct keel_arena *arena)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer ignored = { 0 };
	const size_t len = strlen(text);
	struct java_grant *grant;

	if (!strstr(text, BODY_START) || len < strlen(BODY_END) || strcmp(text + len - strlen(BODY_END), BODY_END) != 0)
		return NULL;
	if (java_policy_parse(&(struct security_policy){ "a record", text, len }, arena, &grant, &ignored))
		return NULL;
	if (!grant || grant->next || !grant->permissions || grant->permissions->next)
		return NULL;
	return grant->code_base && strchr(grant->code_base, ' ') ? NULL : grant;
}

int java_learned_write(const struct security_policy *base, const char **texts, size_t n, struct keel_arena *arena,
		       struct keel_buffer *out)
{
	const char *open = NULL; /* the code base of the grant that is being written */

	keel_buffer_append(out, base->text, base->len);
	if (!n)
		return out->failed;
	qsort(texts, n, sizeof(*texts), text_compare);
	keel_buffer_puts(out, "\n// Learned by dvm-run. Review these grants before enforcing them.\n");
	for (size_t i = 0; i < n; i++) {
		const struct java_grant *grant;
		const char *body;

		if (i && !strcmp(texts[i - 1], texts[i]))
			continue;
		grant = grant_parse(texts[i], arena);
		/* Code without a location has only the grants for all code, which the reviewer must choose to widen. */
		if (!grant || !grant->code_base) {
			keel_buffer_printf(out, "// Not learned: %s\n", texts[i]);
			continue;
		}
		body = strstr(texts[i], BODY_START) + strlen(BODY_START);
		if (!open || strcmp(open, grant->code_base) != 0)
			keel_buffer_printf(out, "%s%.*s\n", open ? "};\n" : "", (int)(body - 1 - texts[i]), texts[i]);
		open = grant->code_base;
		keel_buffer_printf(out, "\t%.*s\n", (int)(strlen(body) - strlen(BODY_END)), body);
	}
	return keel_buffer_puts(out, open ? "};\n" : "") ? -ENOMEM : 0;
}
