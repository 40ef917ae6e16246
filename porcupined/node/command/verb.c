// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/command/verb.h"

#include "porcupined/node/command/parameter.h"

bool access_is_local(const struct admin_verb *verb)
{
	return verb_role(verb) == ROLE_NONE;
}

bool access_only_shows(const struct admin_verb *verb, json_t *request)
{
	struct parameter parameter;
	bool has_option = false;

	for (const char *at = verb->parameters; parameter_next(&at, &parameter);) {
		const json_t *value = json_object_get(request, parameter.name);

		if (parameter.only_shows && json_is_true(value))
			return true;
		has_option |= value && !parameter.is_required;
	}
	return verb->access & ACCESS_SHOWS && !has_option;
}

bool access_is_change(const struct admin_verb *verb, json_t *request)
{
	struct parameter parameter;

	if (verb->access & ACCESS_READS || access_only_shows(verb, request))
		return false;
	return !parameter_find(verb->parameters, "dry_run", &parameter) ||
	       !json_is_true(json_object_get(request, "dry_run"));
}

static bool verb_is_site_wide(const struct admin_verb *verb)
{
	struct parameter parameter;

	for (const char *at = verb->parameters; parameter_next(&at, &parameter);)
		if (parameter.is_scoped)
			return false;
	return true;
}

bool access_is_offered(const struct admin_verb *verb, const struct principal *principal)
{
	if (access_is_local(verb))
		return false;
	if (principal->role == ROLE_USER)
		return verb->access & ACCESS_OWNER;
	if (*principal->domains && verb_is_site_wide(verb))
		return false;
	return principal->role >= verb_role(verb);
}

bool verb_takes(const struct admin_verb *verb, const char *name)
{
	return parameter_find(verb->parameters, name, &(struct parameter){ .is_scoped = false });
}

/* The end of a forward needs no proof, so that an owner can always stop a thief's. */
bool access_is_lasting(const struct admin_verb *verb, json_t *request)
{
	static const char *const routes[] = { "targets", "forward" };

	for (size_t i = 0; i < sizeof(routes) / sizeof(*routes); i++)
		if (verb_takes(verb, routes[i]) && !json_array_size(json_object_get(request, routes[i])))
			return false;
	return verb->access & ACCESS_LASTING;
}

static bool value_is_nonzero(const json_t *value)
{
	return json_is_true(value) || json_integer_value(value) || json_array_size(value);
}

static bool result_counts_change(const struct admin_verb *verb, const json_t *result)
{
	struct parameter count;

	for (const char *at = verb->counts; parameter_next(&at, &count);)
		if (value_is_nonzero(json_object_get(result, count.name)))
			return true;
	return !verb->counts;
}

void verb_result_set_changed(json_t *result, bool changed)
{
	json_object_set_new(result, "changed", json_boolean(changed));
}

bool verb_result_complete(const struct admin_verb *verb, json_t *request, json_t *result)
{
	const json_t *stated = json_object_get(result, "changed");
	bool changed;

	if (verb->access & ACCESS_READS)
		return false;
	if (stated)
		return value_is_nonzero(stated);
	changed = access_is_change(verb, request) && result_counts_change(verb, result);
	verb_result_set_changed(result, changed);
	return changed;
}
