// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <string.h>

#include "jvm-broker/security/security.h"
#include "tools/lib/keel/cleanup.h"

static const char *const verdict_names[] = {
	[SECURITY_CODE] = "code",
	[SECURITY_REFUSED] = "refused",
	[SECURITY_PERMITTED] = "permitted",
	[SECURITY_AUDITED] = "audited",
};

const char *security_verdict_name(enum security_verdict verdict)
{
	return verdict_names[verdict];
}

int security_record_parse(char *line, struct security_record *out)
{
	const char **const fields[] = { &out->jar,    &out->sha256, &out->domain, &out->operation,
					&out->target, &out->type,   &out->reason };
	size_t n = 0;

	for (char *at = line; *at; at++) {
		if (*at == '\t' && n < KEEL_COUNT(fields)) {
			*at = '\0';
			*fields[n++] = at + 1;
		} else if ((unsigned char)*at < ' ' || *at == 0x7f) {
			*at = '?';
		}
	}
	for (unsigned i = 0; i < KEEL_COUNT(verdict_names) && n == KEEL_COUNT(fields); i++) {
		if (!strcmp(line, verdict_names[i])) {
			out->verdict = (enum security_verdict)i;
			return 0;
		}
	}
	return -EINVAL;
}

bool security_reason_starts(const char *reason, const char *start)
{
	return !strncmp(reason, start, strlen(start));
}
