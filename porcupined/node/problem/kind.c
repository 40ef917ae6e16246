// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/problem/kind.h"

#include <string.h>

const struct problem_type problem_types[PROBLEM_KIND_COUNT] = {
#define X(NAME, name, alert, severity, scope, wait, flags, title, remedy) \
	{ name, PROBLEM_##severity, PROBLEM_##scope, wait, flags, title, remedy },
	PROBLEM_KINDS(X)
#undef X
};

bool problem_kind_find(const char *name, enum problem_kind *kind)
{
	for (enum problem_kind at = 0; at < PROBLEM_KIND_COUNT; at++) {
		if (!strcmp(problem_types[at].name, name)) {
			*kind = at;
			return true;
		}
	}
	return false;
}

const char *problem_severity_name(enum problem_severity severity)
{
	return severity == PROBLEM_CRITICAL ? "critical" : "warning";
}
