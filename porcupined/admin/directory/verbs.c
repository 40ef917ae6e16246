// SPDX-License-Identifier: GPL-2.0-or-later
/* The verbs directory.check and directory.sync. An answer that has not "passed" still has what was found. */
#include <errno.h>

#include "porcupined/account/ldap/directory.h"
#include "porcupined/admin/directory/provision.h"
#include "porcupined/admin/verb.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/node/node.h"
#include "tools/lib/keel/cleanup.h"

#define SKIPS_MAX 20 /* that a check shows */

static int configuration_check(const struct admin *admin, struct keel_buffer *error)
{
	if (directory_is_configured(admin->node->directory))
		return 0;
	return admin_say(error, -EINVAL, "no directory is configured: set directory.base and directory.servers%s",
			 remedy_hint("cluster set", NULL).text);
}

static void answer_fail(json_t *answer, struct keel_buffer *cause)
{
	json_object_set_new(answer, "passed", json_false());
	json_object_set_new(answer, "error", json_string(keel_buffer_text(cause)));
}

ADMIN_RUN(provision_sync_run)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
	const char *person = json_string_value(json_object_get(request, "same_person"));
	char address[ADDRESS_MAX];
	const struct provision_options options = { json_is_true(json_object_get(request, "dry_run")),
						   json_is_true(json_object_get(request, "force")),
						   json_is_true(json_object_get(request, "adopt")),
						   person ? address : NULL };
	const int ret = configuration_check(admin, error);
	enum provision_outcome outcome;

	if (ret)
		return ret;
	if (person && address_parse(person, false, address))
		return admin_say(error, -EINVAL, "%s is not an address (name@domain)", person);
	outcome = provision_sync(admin, &options, result, &cause);
	if (!*result)
		return admin_say(error, -EIO, "%s", cause.len ? keel_buffer_text(&cause) : strerror(ENOMEM));
	json_object_set_new(*result, "passed", json_true());
	if (outcome != PROVISION_DONE)
		answer_fail(*result, &cause);
	return 0;
}

/* Returns the number of servers that work. */
static size_t servers_check(struct directory *directory, json_t *answer)
{
	json_t *rows = json_array();
	struct directory_config config;
	size_t working = 0;

	directory_config_get(directory, &config);
	for (size_t i = 0; i < config.n_servers; i++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
		const bool works = !directory_probe(directory, i, &cause);

		json_array_append_new(rows, json_pack("{s:s, s:b, s:s*}", "url", config.servers[i].url, "ok", works,
						      "error", works ? NULL : keel_buffer_text(&cause)));
		if (!works)
			json_object_set_new(answer, "passed", json_false());
		working += works;
	}
	json_object_set_new(answer, "servers", rows);
	return working;
}

static json_t *skips_select(const json_t *changes)
{
	json_t *skips = json_array();

	for (size_t i = 0; i < json_array_size(changes) && json_array_size(skips) < SKIPS_MAX; i++)
		if (!strcmp(json_string_value(json_object_get(json_array_get(changes, i), "action")), "skip"))
			json_array_append(skips, json_array_get(changes, i));
	return skips;
}

static void listing_check(const struct admin *admin, json_t *answer)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
	static const char *const keys[] = { "users", "groups", "changed", "skipped" };
	json_auto_t *report = NULL;
	const enum provision_outcome outcome =
		provision_sync(admin, &(struct provision_options){ .dry_run = true }, &report, &cause);

	for (size_t i = 0; report && i < KEEL_COUNT(keys); i++)
		json_object_set(answer, keys[i], json_object_get(report, keys[i]));
	json_object_set_new(answer, "skips", skips_select(json_object_get(report, "changes")));
	if (outcome == PROVISION_DONE && !json_integer_value(json_object_get(report, "users")))
		keel_buffer_puts(
			&cause,
			"the search finds no user with an address: check directory.base, directory.user_filter, "
			"directory.mail_attribute and the rights of directory.bind_dn");
	if (cause.len)
		answer_fail(answer, &cause);
}

/* Returns why the user cannot log in, or NULL. */
static const char *login_describe(const struct admin *admin, const struct directory_listing *found, json_t *login)
{
	struct store_account account;
	size_t n;
	const struct directory_entry *user = directory_entries_get(&found->users, &n);
	int ret;

	if (n != 1)
		return n ? "several users of the directory have this name" : "no user of the directory has this name";
	json_object_set_new(login, "dn", json_string(user->dn));
	if (user->lock)
		return "the entry is locked or has expired";
	if (!user->mail.n)
		return "the entry has no address";
	json_object_set_new(login, "address", json_string(*user->mail.at));
	ret = directory_account_find(admin->mail, user, &account);
	if (ret)
		return ret == -ENOENT ? "the entry has no account yet; see porcupinectl directory sync --dry-run"
				      : strerror(-ret);
	json_object_set_new(login, "account", json_string(account.address));
	return account.flags & STORE_ACCOUNT_DISABLED ? "the account is suspended" : NULL;
}

static void login_check(const struct admin *admin, const char *name, json_t *answer)
{
	KEEL_CLEANUP(directory_listing_free) struct directory_listing found = { .server = "" };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
	json_t *login = json_pack("{s:s}", "name", name);
	const int ret = directory_find(admin->node->directory, name, &found, &cause);
	const char *obstacle;

	if (ret)
		obstacle = cause.len ? keel_buffer_text(&cause) : strerror(-ret);
	else
		obstacle = login_describe(admin, &found, login);
	json_object_set_new(login, "why",
			    json_string(obstacle ? obstacle : "can log in with the directory's password"));
	json_object_set_new(answer, "login", login);
	if (obstacle)
		json_object_set_new(answer, "passed", json_false());
}

ADMIN_RUN(provision_check_run)
{
	const char *name = NULL;
	int ret = configuration_check(admin, error);

	if (!ret && json_object_get(request, "name"))
		ret = admin_text(request, "name", &name, error);
	if (ret)
		return ret;
	*result = json_pack("{s:b}", "passed", true);
	if (!*result)
		return -ENOMEM;
	if (!servers_check(admin->node->directory, *result))
		return 0;
	listing_check(admin, *result);
	if (name)
		login_check(admin, name, *result);
	return 0;
}
