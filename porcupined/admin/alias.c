// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/admin/alias_plan.h"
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

struct listing {
	const char *domain;  /* NULL = all */
	const char *address; /* NULL = all */
	json_t *rows;
	size_t n;
};

static int list_one(const char *alias, const char *targets, void *arg)
{
	struct listing *l = arg;
	bool is_marked = false;
	json_t *list, *row;

	if ((l->domain && strcmp(strrchr(alias, '@') + 1, l->domain)) || (l->address && strcmp(alias, l->address)))
		return 0;
	l->n++;
	if (!l->rows)
		return 0;
	list = json_array();
	while (*targets) {
		const char *comma = targets + alias_target_len(targets);

		targets += *targets == *MAIL_ALIAS_FORWARD;
		if (*targets == DIRECTORY_MARK_PREFIX)
			is_marked = true;
		else if (*targets != *MAIL_ALIAS_OVERRIDE)
			json_array_append_new(list, json_stringn(targets, (size_t)(comma - targets)));
		targets = *comma ? comma + 1 : comma;
	}
	row = json_pack("{s:s, s:o, s:b}", "address", alias, "targets", list, "directory", is_marked);
	return json_array_append_new(l->rows, row) ? -ENOMEM : 0;
}

ADMIN_RUN(admin_alias_list)
{
	const char *text = json_string_value(json_object_get(request, "domain"));
	struct listing l = { 0 };
	char domain[256];
	int ret;

	if (text && address_domain(text, domain))
		return admin_say(error, -EINVAL, "%s is not a domain", text);
	l.domain = text ? domain : NULL;
	l.rows = json_array();
	ret = admin_list(admin->mail,
			 &(struct mail_list){ .kind = MAIL_LIST_ALIASES, .each_alias = list_one, .arg = &l });
	if (ret) {
		json_decref(l.rows);
		return admin_say(error, ret, "cannot list: %s", strerror(-ret));
	}
	*result = json_pack("{s:o}", "aliases", l.rows);
	return 0;
}

ADMIN_RUN(admin_alias_remove)
{
	struct mail_edit edits[2];
	struct listing l = { 0 };
	char address[STORE_ADDRESS_MAX];
	struct store_account account;
	bool restore = false;
	int ret = alias_name(request, address, error);

	if (ret)
		return ret;
	l.address = address;
	pthread_mutex_lock(&admin_lock);
	ret = admin_rename_release(admin, address, error);
	if (!ret)
		ret = admin_list(admin->mail,
				 &(struct mail_list){ .kind = MAIL_LIST_ALIASES, .each_alias = list_one, .arg = &l });
	if (!ret && !l.n)
		ret = admin_say(error, -ENOENT, "no such alias: %s", address);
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
