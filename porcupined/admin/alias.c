// SPDX-License-Identifier: GPL-2.0-or-later
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/admin/verb.h"
#include "porcupined/auth/address.h"
#include "tools/lib/keel/cleanup.h"

#define TARGETS_MOST 64 /* named by one alias; STORE_TARGETS_MAX bounds what they lead to */

struct targets {
	char text[TARGETS_MOST][ADDRESS_MAX];
	const char *list[TARGETS_MOST + 1];
	size_t n;
};

/* Mail goes nowhere else yet: a target is a user or an alias of this node. */
static int take_targets(const struct admin *admin, json_t *request, struct targets *t, struct keel_buffer *error)
{
	const json_t *list = json_object_get(request, "targets");
	struct mail_resolve found;
	size_t i;
	json_t *one;

	if (!json_is_array(list) || !json_array_size(list))
		return admin_say(error, -EINVAL, "\"targets\" is missing");
	if (json_array_size(list) > TARGETS_MOST)
		return admin_say(error, -E2BIG, "an alias has at most %d targets: let it name other aliases",
				 TARGETS_MOST);
	json_array_foreach(list, i, one) {
		const char *text = json_string_value(one);
		int ret;

		if (!text || address_parse(text, false, t->text[i]))
			return admin_say(error, -EINVAL, "%s is not an address (name@domain)",
					 text ? text : "a target");
		ret = admin_resolve(admin->mail, t->text[i], &found);
		if (!ret && !found.n)
			return admin_say(error, -ENOENT, "no such user or alias: %s", t->text[i]);
		if (ret)
			return admin_say(error, ret, "%s: %s", t->text[i], strerror(-ret));
		t->list[i] = t->text[i];
	}
	t->n = json_array_size(list);
	t->list[t->n] = NULL;
	return 0;
}

/* An alias may take the place of the account that domain.add made for the postmaster, while that holds no mail and nobody logs in. */
static int make_room(const struct admin *admin, const char *address, struct mail_edit *edits, size_t *n,
		     struct keel_buffer *error)
{
	const char *domain = strrchr(address, '@') + 1;
	struct mail_resolve found;
	struct store_account account;
	struct store_usage usage;
	int ret = admin_resolve(admin->mail, address, &found);

	if (!ret && !found.local)
		return admin_say(error, -ENOENT, "domain %s is not local: add it first (porcupinectl domain add %s)",
				 domain, domain);
	if (!ret && !found.n)
		return 0;
	if (!ret)
		ret = admin_account_find(admin->mail, address, &account);
	if (ret == -ENOENT)
		return admin_say(error, -EEXIST, "alias %s exists", address);
	if (!ret)
		ret = admin_usage(admin->mail, &account, &usage);
	if (ret)
		return admin_say(error, ret, "%s: %s", address, strerror(-ret));
	if (!admin_is_postmaster(address) || account.hash[0] || usage.messages)
		return admin_say(error, -EEXIST, "user %s exists%s", address,
				 admin_is_postmaster(address) ? " and has mail or a password" : "");
	edits[(*n)++] = (struct mail_edit){ MAIL_EDIT_ACCOUNT_REMOVE, account };
	return 0;
}

ADMIN_RUN(admin_alias_add)
{
	KEEL_AUTO_FREE struct targets *t = calloc(1, sizeof(*t));
	char address[STORE_ADDRESS_MAX];
	struct mail_edit edits[2];
	size_t n = 0;
	int ret = t ? admin_address(request, address, error) : -ENOMEM;

	if (ret)
		return ret;
	pthread_mutex_lock(&admin_lock);
	ret = take_targets(admin, request, t, error);
	for (size_t i = 0; !ret && i < t->n; i++)
		if (!strcmp(t->list[i], address))
			ret = admin_say(error, -ELOOP, "%s cannot be a target of itself", address);
	if (!ret)
		ret = make_room(admin, address, edits, &n, error);
	edits[n] = admin_edit(MAIL_EDIT_ALIAS, address);
	edits[n++].targets = t->list;
	if (!ret)
		ret = admin_commit(admin, edits, n, error);
	pthread_mutex_unlock(&admin_lock);
	if (ret)
		return error->len ? ret : admin_say(error, ret, "%s: %s", address, strerror(-ret));
	*result = json_pack("{s:s}", "address", address);
	return 0;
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
	json_t *list;

	if ((l->domain && strcmp(strrchr(alias, '@') + 1, l->domain)) || (l->address && strcmp(alias, l->address)))
		return 0;
	l->n++;
	if (!l->rows)
		return 0;
	list = json_array();
	while (*targets) {
		const char *comma = strchrnul(targets, ',');

		json_array_append_new(list, json_stringn(targets, (size_t)(comma - targets)));
		targets = *comma ? comma + 1 : comma;
	}
	return json_array_append_new(l->rows, json_pack("{s:s, s:o}", "address", alias, "targets", list)) ? -ENOMEM : 0;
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
	int ret = admin_address(request, address, error);

	if (ret)
		return ret;
	l.address = address;
	pthread_mutex_lock(&admin_lock);
	ret = admin_list(admin->mail,
			 &(struct mail_list){ .kind = MAIL_LIST_ALIASES, .each_alias = list_one, .arg = &l });
	if (!ret && !l.n)
		ret = admin_say(error, -ENOENT, "no such alias: %s", address);
	edits[0] = admin_edit(MAIL_EDIT_ALIAS_REMOVE, address);
	/* a domain is never without a postmaster: the account comes back */
	edits[1] = admin_edit(MAIL_EDIT_ACCOUNT, address);
	if (!ret)
		ret = admin_commit(admin, edits, admin_is_postmaster(address) ? 2 : 1, error);
	pthread_mutex_unlock(&admin_lock);
	if (ret)
		return error->len ? ret : admin_say(error, ret, "%s: %s", address, strerror(-ret));
	*result = json_pack("{s:s}", "address", address);
	return 0;
}
