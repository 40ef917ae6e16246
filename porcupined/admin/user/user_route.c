// SPDX-License-Identifier: GPL-2.0-or-later
/* The member "route": an account's routing, together with an alias of the account's own name. */
#include <errno.h>

#include "porcupined/admin/person/person.h"
#include "porcupined/admin/verb.h"
#include "porcupined/mail/script/outside.h"
#include "porcupined/mail/script/routing.h"
#include "tools/lib/keel/cleanup.h"

static const char *const way_members[ROUTING_WAYS] = {
	[ROUTING_FORWARD] = "forwarded",
	[ROUTING_REDIRECT] = "script_redirects",
	[ROUTING_NOTIFY] = "script_notifies",
};

static int array_add(json_t *route, const char *member, const char *address)
{
	json_t *array = json_object_get(route, member);

	for (size_t i = 0; i < json_array_size(array); i++)
		if (!strcmp(json_string_value(json_array_get(array, i)), address))
			return 0;
	return json_array_append_new(array, json_string(address)) ? -ENOMEM : 0;
}

static int alias_target_add(const struct admin *admin, const struct mail_target *target, const char *address,
			    json_t *route)
{
	const bool is_outside = target->kind == MAIL_TARGET_FORWARD && !(target->flags & MAIL_TARGET_ROUTED);
	const bool is_visible = target->kind != MAIL_TARGET_ACCOUNT || !admin->principal ||
				principal_has_domain(admin->principal, query_name_domain(address));

	if (is_visible && json_array_size(json_object_get(route, "redirected")) < ROUTING_TARGETS_MAX)
		json_array_append_new(json_object_get(route, "redirected"), json_string(address));
	if (is_outside && json_array_size(json_object_get(route, "outside")) < ROUTING_TARGETS_MAX)
		return array_add(route, "outside", address);
	return 0;
}

/* Sets *is_filtered if the mail reaches the account, and its script and presets run. */
static int alias_describe(const struct admin *admin, const struct store_account *account, json_t *route,
			  bool *is_filtered)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	struct mail_resolve found = { .targets = &targets };
	const struct mail_target *rows;
	size_t n;
	int ret;

	strcpy(found.address, account->address);
	mail_resolve(admin->mail, &found);
	ret = found.call.error;
	rows = mail_targets_get(&targets, &n);
	for (const struct mail_target *row = rows; !ret && row < rows + n; row++) {
		if (row->kind != MAIL_TARGET_ACCOUNT || memcmp(&row->account, &account->id, sizeof(account->id)) != 0) {
			ret = alias_target_add(admin, row, (const char *)targets.texts.data + row->address, route);
			continue;
		}
		json_object_set_new(route, "kept", json_true());
		*is_filtered = row->flags & STORE_ACCOUNT_SCRIPTED;
	}
	return ret;
}

static json_t *filters_describe(const struct routing *routing)
{
	json_t *filters = json_pack("{s:s?, s:b, s:b}", "script", *routing->script ? routing->script : NULL,
				    "script_unknown", routing->has_unknown, "script_replies", routing->script_replies);

	for (enum routing_way way = 0; way < ROUTING_WAYS; way++) {
		json_t *targets = json_array();

		for (const char *target = NULL; (target = routing_target_next(routing, way, target));)
			json_array_append_new(targets, json_string(target));
		json_object_set_new(filters, way_members[way], targets);
	}
	return filters;
}

static int outside_describe(const struct admin *admin, const struct routing *routing, json_t *route)
{
	for (enum routing_way way = 0; way < ROUTING_WAYS; way++) {
		for (const char *target = NULL; (target = routing_target_next(routing, way, target));) {
			enum outside_class class;
			int ret = person_target_classify(admin, target, &class);

			if (!ret && class != OUTSIDE_NO)
				ret = array_add(route, "outside", target);
			if (!ret && class == OUTSIDE_FORBIDDEN)
				ret = array_add(route, "forbidden", target);
			if (ret)
				return ret;
		}
	}
	return 0;
}

static bool forward_is_forbidden(const struct routing *routing, const json_t *route)
{
	const json_t *forbidden = json_object_get(route, "forbidden");

	for (size_t i = 0; i < json_array_size(forbidden); i++)
		if (routing_has_target(routing, ROUTING_FORWARD, json_string_value(json_array_get(forbidden, i))))
			return true;
	return false;
}

char *const *person_forward_domains(const struct admin *admin)
{
	static char *const any[] = { "*", NULL };

	return admin->node ? admin->forward_domains : any;
}

int person_target_classify(const struct admin *admin, const char *address, enum outside_class *out)
{
	return outside_classify(admin->mail, person_forward_domains(admin), address, out);
}

int person_route_describe(const struct admin *admin, const struct store_account *account, json_t *result)
{
	static const struct routing none;
	KEEL_CLEANUP(routing_exit) struct routing routing = { 0 };
	json_t *route = json_pack("{s:b, s:[], s:[], s:[]}", "kept", false, "redirected", "outside", "forbidden");
	bool is_filtered = false;
	int ret;

	if (json_object_set_new(result, "route", route))
		return -ENOMEM;
	ret = alias_describe(admin, account, route, &is_filtered);
	/* The filters of an account whose mail an alias takes away do not matter. */
	if (!ret && (is_filtered || account->flags & STORE_ACCOUNT_SUSPENDED))
		ret = routing_load(&routing, admin->mail, account, admin->site_account);
	if (ret)
		return ret;
	if (json_object_update_new(route, filters_describe(is_filtered ? &routing : &none)))
		return -ENOMEM;
	/* Whoever has suspended a stolen account must see what would run again after it is resumed. */
	if (!is_filtered && (*routing.script || routing.targets[ROUTING_FORWARD].len))
		json_object_set_new(route, "dormant", filters_describe(&routing));
	ret = outside_describe(admin, &routing, route);
	if (is_filtered && routing.drops_copy && !forward_is_forbidden(&routing, route))
		json_object_set_new(route, "kept", json_false());
	return ret;
}
