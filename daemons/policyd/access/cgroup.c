// SPDX-License-Identifier: GPL-2.0-or-later
/* The attributes cgroup and unit of a process. */
#include <string.h>

#include "daemons/policyd/access/access.h"

static bool name_has_suffix(const char *name, size_t length, const char *suffix)
{
	return length > strlen(suffix) && !memcmp(name + length - strlen(suffix), suffix, strlen(suffix));
}

/* The first level below the slices, as in sd_pid_get_unit(3): deeper names are chosen by the unit's own processes. */
void access_process_set_cgroup(struct policy_object *process, const char *cgroup, char unit[OSNC_ACCESS_TEXT])
{
	static const char *const types[] = { ".service", ".scope", ".socket", ".mount", ".swap" };
	const char *name = cgroup;
	size_t length = 0;

	process->facts[ACCESS_PROCESS_CGROUP] = cgroup;
	process->facts[ACCESS_PROCESS_UNIT] = NULL;
	do {
		name += length;
		name += *name == '/';
		length = strcspn(name, "/");
	} while (name_has_suffix(name, length, ".slice"));
	/* systemd escapes a name that could be taken for a controller's file */
	if (*name == '_') {
		name++;
		length--;
	}
	for (size_t i = 0; i < sizeof(types) / sizeof(*types); i++) {
		if (length >= OSNC_ACCESS_TEXT || !name_has_suffix(name, length, types[i]))
			continue;
		memcpy(unit, name, length);
		unit[length] = '\0';
		process->facts[ACCESS_PROCESS_UNIT] = unit;
	}
}

static bool selector_tests_cgroup(const struct policy_object *selector)
{
	if (!selector || selector->class != ACCESS_PROCESS)
		return false;
	return selector->facts[ACCESS_PROCESS_CGROUP] || selector->facts[ACCESS_PROCESS_UNIT];
}

static bool matcher_tests_cgroup(const struct policy_matcher *matcher)
{
	for (const struct policy_test *test = matcher->tests; test && matcher->class == ACCESS_PROCESS;
	     test = test->next)
		if (test->fact == ACCESS_PROCESS_CGROUP || test->fact == ACCESS_PROCESS_UNIT)
			return true;
	return false;
}

bool access_tests_cgroups(const struct access_engine *engine)
{
	for (const struct policy_group *group = engine->policy->groups; group; group = group->next)
		for (const struct policy_matcher *matcher = group->matchers; matcher; matcher = matcher->next)
			if (matcher_tests_cgroup(matcher))
				return true;
	for (const struct access_revocation *r = engine->revocations; r; r = access_revocation_next(r))
		if (selector_tests_cgroup(access_revocation_subject(r)) ||
		    selector_tests_cgroup(access_revocation_object(r)))
			return true;
	return false;
}
