// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/broker/central/group.h"

#include <ctype.h>
#include <errno.h>
#include <sys/param.h>

#include "jvm-broker/security/security.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define GROUP_NAME_MAX 64
#define GROUPS_MAX 1000

json_t *groups_get(const struct state *state)
{
	return json_object_get(state->groups, "groups");
}

static json_t *group_find(const struct state *state, const char *name)
{
	return json_object_get(groups_get(state), name);
}

const char *group_authenticate(const struct state *state, const char *token)
{
	const char *name;
	json_t *group;

	if (!*token)
		return NULL;
	json_object_foreach(groups_get(state), name, group)
		if (wire_secret_equal(token, wire_text(group, "token")))
			return name;
	return wire_secret_equal(token, wire_text(state->access, "token")) ? "" : NULL;
}

/* The name becomes that of a file, and part of a URL. */
static int name_check(const char *name, struct keel_buffer *error)
{
	bool valid = isalnum((unsigned char)*name) && strlen(name) <= GROUP_NAME_MAX;

	for (const char *c = name; *c; c++)
		valid &= isalnum((unsigned char)*c) || strchr("._-", *c);
	if (valid)
		return 0;
	keel_buffer_printf(error,
			   "a group's name has 1 to %d ASCII letters, digits or, after the first, characters of ._-",
			   GROUP_NAME_MAX);
	return -EINVAL;
}

int group_check(const struct state *state, const char *name, struct keel_buffer *error)
{
	if (!*name || group_find(state, name))
		return 0;
	if (name_check(name, error))
		return -EINVAL;
	keel_buffer_printf(error, "group %s not found; dvmctl broker enroll --group %s creates it", name, name);
	return -ENOENT;
}

const char *group_token(const struct state *state, const char *name)
{
	return wire_text(*name ? group_find(state, name) : state->access, "token");
}

json_int_t group_serial(const struct state *state, const char *name)
{
	return MAX(state_serial(state), wire_number(group_find(state, name), "serial"));
}

bool group_has_policy(const struct state *state, const char *name)
{
	return state_policy(state) || json_object_get(group_find(state, name), "policy");
}

bool group_has_java_policy(const struct state *state, const char *name)
{
	WIRE_AUTO_JSON json_t *view = group_view(state, name);
	const char *policy = wire_text(view, "policy");

	return security_is_java_policy(policy, strlen(policy));
}

json_t *group_view(const struct state *state, const char *name)
{
	const json_t *group = group_find(state, name);
	const bool learns = !strcmp(wire_text(group, "mode"), "learn");
	WIRE_AUTO_JSON json_t *view = json_copy(state->published);
	const bool has_policy = json_object_get(group, "policy");
	const json_int_t own_serial = wire_number(group, "serial");
	int ret = 0;

	if (!group)
		return keel_take(view);
	if (has_policy)
		/* The protocol has learn mode as audit mode with a flag. */
		ret = json_object_update_new(view,
					     json_pack("{s:s, s:s, s:b}", "policy", wire_text(group, "policy"), "mode",
						       learns ? "audit" : wire_text(group, "mode"), "learn", learns));
	if (own_serial > state_serial(state))
		ret |= json_object_set(view, "changed_by", json_object_get(group, "changed_by"));
	ret |= json_object_update_new(view,
				      json_pack("{s:s, s:I, s:I, s:I}", "group", name, "serial",
						group_serial(state, name), "group_serial", own_serial, "policy_serial",
						has_policy ? own_serial : wire_policy_serial(state->published)));
	return ret ? NULL : keel_take(view);
}

/* Stores a new value of the group; NULL removes it. */
static int group_store(struct state *state, const char *name, json_t *group, struct keel_buffer *error)
{
	WIRE_AUTO_JSON json_t *groups = json_copy(groups_get(state)), *next = json_copy(state->groups);
	const json_int_t serial = MAX(wire_number(state->groups, "serial"), wire_number(group, "serial"));
	const int ret = group ? json_object_set(groups, name, group) : json_object_del(groups, name);

	if (ret || json_object_update_new(next, json_pack("{s:I, s:O}", "serial", serial, "groups", groups)))
		return -ENOMEM;
	return state_groups_store(state, next, error);
}

static int group_stamp(const struct state *state, json_t *group, const char *actor)
{
	json_t *stamp = json_pack("{s:I, s:s}", "serial", state_next_serial(state), "changed_by", actor);

	return json_object_update_new(group, stamp) ? -ENOMEM : 0;
}

int group_enroll(struct state *state, const char *name, bool renew, const char *actor, struct keel_buffer *error)
{
	json_t *known = group_find(state, name);
	const bool creates = !known;
	WIRE_AUTO_JSON json_t *group = creates ? json_object() : json_copy(known);
	char token[WIRE_RANDOM_SIZE];
	int ret = renew ? group_check(state, name, error) : name_check(name, error);

	if (ret || (!creates && !renew))
		return ret;
	if (creates && json_object_size(groups_get(state)) >= GROUPS_MAX) {
		keel_buffer_printf(error, "cannot create group %s: the limit is %d groups", name, GROUPS_MAX);
		return -ENOSPC;
	}
	wire_random(token);
	if (json_object_set_new(group, "token", json_string(token)))
		return -ENOMEM;
	if (creates && group_stamp(state, group, actor))
		return -ENOMEM;
	ret = group_store(state, name, group, error);
	if (!ret)
		keel_log(KEEL_LOG_NOTICE, creates ? "created a group" : "replaced a group's token", "group", name, "by",
			 actor, NULL);
	return ret;
}

int group_remove(struct state *state, const char *name, const char *actor, struct keel_buffer *error)
{
	int ret = name_check(name, error);

	if (!ret)
		ret = group_check(state, name, error);
	if (!ret)
		ret = group_store(state, name, NULL, error);
	if (!ret)
		keel_log(KEEL_LOG_NOTICE, "removed a group", "group", name, "by", actor, NULL);
	return ret;
}

/* The site's own members are not in published.json, all of which goes to the clients. */
static json_t *holder_find(const struct state *state, const char *name)
{
	return *name ? group_find(state, name) : json_object_get(state->groups, "site");
}

/* Stores a member that no running client needs. Takes the value's reference. */
static int holder_note(struct state *state, const char *name, const char *key, json_t *value, struct keel_buffer *error)
{
	WIRE_AUTO_JSON json_t *next = json_deep_copy(state->groups), *owned = value;
	json_t *parent = *name ? json_object_get(next, "groups") : next;
	const char *member = *name ? name : "site";

	if (!json_object_get(parent, member) && json_object_set_new(parent, member, json_object()))
		return -ENOMEM;
	if (json_object_set(json_object_get(parent, member), key, owned))
		return -ENOMEM;
	return state_groups_note(state, next, error);
}

json_t *group_previous(const struct state *state, const char *name)
{
	return json_object_get(holder_find(state, name), "previous");
}

const char *group_jdk(const struct state *state, const char *name)
{
	const char *own = wire_text(holder_find(state, name), "jdk");

	return *own ? own : wire_text(holder_find(state, ""), "jdk");
}

int group_set_jdk(struct state *state, const char *name, const char *jdk, const char *actor, struct keel_buffer *error)
{
	int ret = group_check(state, name, error);

	if (!ret)
		ret = holder_note(state, name, "jdk", json_string(jdk), error);
	if (!ret)
		keel_log(KEEL_LOG_NOTICE, "chose a JDK", "group", name, "name", jdk, "by", actor, NULL);
	return ret;
}

const char *site_first_jdk(const struct state *state)
{
	return wire_text(holder_find(state, ""), "first_jdk");
}

void site_set_first_jdk(struct state *state, const char *jdk)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer error = { 0 };

	if (holder_note(state, "", "first_jdk", json_string(jdk), &error))
		keel_log(KEEL_LOG_WARNING, "cannot record the default JDK; adding another may change it", "name", jdk,
			 "why", keel_buffer_text(&error) ?: "", NULL);
	else
		keel_log(KEEL_LOG_NOTICE, "clients that name no JDK get this one from now on", "name", jdk, NULL);
}

/* The active publication, or NULL if there is none or the next one only repeats it. */
static json_t *previous_build(const json_t *holder, const struct publication *next)
{
	const char *text = json_string_value(json_object_get(holder, "policy"));

	if (!text || (!strcmp(text, next->text) && !strcmp(wire_text(holder, "mode"), next->mode)))
		return NULL;
	return json_pack("{s:s, s:s}", "policy", text, "mode", wire_text(holder, "mode"));
}

static int site_publish(struct state *state, const struct publication *publication, struct keel_buffer *error)
{
	WIRE_AUTO_JSON json_t *previous = previous_build(state->published, publication);
	int ret = state_publish(state, publication->name, publication->text, !strcmp(publication->mode, "audit"),
				publication->actor, error);

	if (ret || !previous)
		return ret;
	ret = holder_note(state, "", "previous", keel_take(previous), error);
	if (ret)
		keel_buffer_puts(error, "; the policy is published, but the previous one is not kept");
	return ret;
}

int group_publish(struct state *state, const struct publication *publication, struct keel_buffer *error)
{
	WIRE_AUTO_JSON json_t *group = json_copy(group_find(state, publication->group));
	WIRE_AUTO_JSON json_t *previous = previous_build(group, publication);
	const bool learns = !strcmp(publication->mode, "learn");
	int ret = group_check(state, publication->group, error);

	if (ret)
		return ret;
	if (!*publication->group && learns) {
		keel_buffer_puts(error, "learn mode permits everything, so it needs a group; name one with --group");
		return -EINVAL;
	}
	if (!*publication->group)
		return site_publish(state, publication, error);
	if (previous && json_object_set(group, "previous", previous))
		return -ENOMEM;
	ret = state_policy_set(group, publication->name, publication->text, publication->mode, error);
	if (ret)
		return ret;
	if (group_stamp(state, group, publication->actor))
		return -ENOMEM;
	if (learns && json_object_update_new(group, json_pack("{s:s, s:I}", "learning_from", publication->text,
							      "learning_since", wire_number(group, "serial"))))
		return -ENOMEM;
	ret = group_store(state, publication->group, group, error);
	if (!ret)
		keel_log(KEEL_LOG_NOTICE, "published a policy", "group", publication->group, "serial",
			 KEEL_N(wire_number(group, "serial")), "mode", publication->mode, "by", publication->actor,
			 NULL);
	return ret;
}
