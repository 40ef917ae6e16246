// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/lint/port.h"

#include "tools/lib/keel/cleanup.h"

#define REMEDY "add \"option strict-ports;\""
#define WARNINGS_MAX 20
#define STEPS_MAX 5000000 /* visits of groups and rules: a fraction of a second, by which a load is delayed */

/* Only a process attaches. */
static bool group_holds_processes(const struct policy_group *group)
{
	for (const struct policy_matcher *matcher = group->matchers; matcher; matcher = matcher->next)
		if (matcher->class == ACCESS_PROCESS)
			return group->subject;
	return false;
}

/* Returns false if it did not check every subject. */
static bool subjects_check(struct access_probe *probe, const struct access_module_table *devices, const char *name,
			   json_t *warnings)
{
	const struct policy *policy = probe->origin->policy;
	const uint64_t classes = devices->entries[0].value;
	uint64_t steps = 0;
	unsigned count = 0;

	for (const struct policy_group *group = policy->groups; group; group = group->next) {
		struct access_ports ports;

		if (!group_holds_processes(group))
			continue;
		steps += classes * (policy->n_groups + policy->n_rules);
		if (steps > STEPS_MAX || count == WARNINGS_MAX)
			return false;
		if (access_probe_ports(probe, devices, group->name, &ports))
			return false;
		if (!ports.may_attach || !ports.forbidden || ports.is_banned)
			continue;
		count++;
		json_array_append_new(warnings,
				      json_sprintf("%s:%u: %s may not attach to the device %s, but gets its packets if "
						   "it joins a bond or bridge after %s has attached there; " REMEDY,
						   name, group->place.line, group->name, ports.forbidden, group->name));
	}
	return true;
}

void ports_check(const struct access_engine *engine, const struct access_module_table *devices, const char *name,
		 json_t *warnings)
{
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena = { 0 };
	struct access_probe probe;

	if (!devices->count || engine->policy->options & 1u << ACCESS_OPTION_STRICT_PORTS)
		return;
	if (!access_probe_init(&probe, engine, &arena) && subjects_check(&probe, devices, name, warnings))
		return;
	json_array_append_new(warnings, json_sprintf("%s:1: not all subjects were checked for devices that join a bond "
						     "or bridge after an attachment; " REMEDY,
						     name));
}
