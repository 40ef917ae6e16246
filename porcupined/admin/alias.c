// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/admin/alias_plan.h"
#include "porcupined/admin/listing.h"
#include "porcupined/admin/rename.h"
#include "porcupined/admin/verb.h"
#include "porcupined/auth/address.h"
#include "porcupined/store/directory_id.h"
#include "tools/lib/keel/cleanup.h"

static int alias_name(json_t *request, char out[STORE_ADDRESS_MAX], struct keel_buffer *error)
{
	const char *text;
	const int ret = admin_text(request, "address", &text, error);

	return ret ? ret : alias_name_parse(text, out, error);
}

ADMIN_RUN(admin_alias_add)
{
	struct alias_request plan = { .force = json_is_true(json_object_get(request, "force")) };
	char address[STORE_ADDRESS_MAX];
	int ret = alias_name(request, address, error);

	if (ret)
		return ret;
	plan.rules = json_pack("[{s:s, s:O*}]", "address", address, "targets", json_object_get(request, "targets"));
	ret = plan.rules ? alias_plan_run(admin, &plan, result, error) : -ENOMEM;
	json_decref(plan.rules);
	if (!ret)
		json_object_set_new(*result, "address", json_string(address));
	return ret;
}

ADMIN_RUN(admin_alias_import)
{
	const struct alias_request plan = { .rules = json_object_get(request, "aliases"),
					    .domain = json_string_value(json_object_get(request, "domain")),
					    .import = true,
					    .force = json_is_true(json_object_get(request, "force")) };

	if (!json_is_array(plan.rules))
		return admin_say(error, -EINVAL, "\"aliases\" is missing");
	return alias_plan_run(admin, &plan, result, error);
}

static json_t *alias_describe(const char *alias, const char *targets)
{
	json_t *list = json_array();
	bool is_marked = false;

	while (*targets) {
		const char *comma = targets + alias_target_len(targets);

		targets += *targets == *MAIL_ALIAS_FORWARD;
		if (*targets == DIRECTORY_MARK_PREFIX)
			is_marked = true;
		else if (*targets != *MAIL_ALIAS_OVERRIDE)
			json_array_append_new(list, json_stringn(targets, (size_t)(comma - targets)));
		targets = *comma ? comma + 1 : comma;
	}
	return json_pack("{s:s, s:o, s:b}", "address", alias, "targets", list, "directory", is_marked);
}

ADMIN_RUN(admin_alias_list)
{
	static const struct listing_type aliases = { STORE_SET_ALIASES, "aliases", .alias_row = alias_describe };

	return listing_run(admin, &aliases, request, result, error);
}

struct alias_match {
	char name[STORE_ADDRESS_MAX];
	bool is_route; /* the catch-all of route add --unknown-users */
};

static int match_take(const char *alias, const char *targets, void *arg)
{
	struct alias_match *match = arg;

	snprintf(match->name, sizeof(match->name), "%s", alias);
	match->is_route = !strncmp(alias, MAIL_ALIAS_ANY, strlen(MAIL_ALIAS_ANY)) && !strcmp(targets, MAIL_ALIAS_ROUTE);
	return 0;
}

static int alias_check_removable(const struct admin *admin, const char *address, struct keel_buffer *error)
{
	const struct store_query query = { STORE_SET_ALIASES, .prefix = address, .limit = 1 };
	struct alias_match first = { 0 };
	struct mail_list list = { .kind = MAIL_LIST_ALIASES, .query = &query, .each_alias = match_take, .arg = &first };
	const int ret = admin_list(admin->mail, &list);

	if (ret)
		return ret;
	if (strcmp(first.name, address) != 0)
		return admin_say(error, -ENOENT, "no such alias: %s", address);
	if (first.is_route && admin->principal && admin->principal->role != ROLE_ADMINISTRATOR)
		return admin_say(error, -EACCES,
				 "%s routes the domain's unknown users, so only an administrator may remove it",
				 address);
	return 0;
}

ADMIN_RUN(admin_alias_remove)
{
	struct mail_edit edits[2];
	char address[STORE_ADDRESS_MAX];
	struct store_account account;
	bool restore = false;
	int ret = alias_name(request, address, error);

	if (ret)
		return ret;
	pthread_mutex_lock(&admin_lock);
	ret = admin_rename_release(admin, address, error);
	if (!ret)
		ret = alias_check_removable(admin, address, error);
	edits[0] = admin_edit(MAIL_EDIT_ALIAS_REMOVE, address);
	/* a domain is never without a postmaster: the account comes back */
	edits[1] = admin_edit(MAIL_EDIT_ACCOUNT, address);
	if (!ret && admin_is_postmaster(address))
		restore = admin_account_find(admin->mail, address, &account) != 0;
	if (!ret)
		ret = admin_commit(admin, edits, restore ? 2 : 1, error);
	pthread_mutex_unlock(&admin_lock);
	if (ret)
		return error->len ? ret : admin_say(error, ret, "%s: %s", address, strerror(-ret));
	*result = json_pack("{s:s}", "address", address);
	return 0;
}
