// SPDX-License-Identifier: GPL-2.0-or-later
/* The list of accounts, and the first page of one. */
#include <ctype.h>
#include <stdlib.h>

#include "porcupined/console/admin/page.h"
#include "porcupined/mail/mail.h"

#define QUOTA_FIELD \
	{ "quota", "Quota", .hint = "A size such as 500M or 10G, \"default\" or \"unlimited\".", .value = "default" }

static const char units[] = "BKMGT";

/* A unit is required: a bare 10 would be ten bytes, and the account would refuse all mail. */
static bool size_parse(const char *text, json_int_t *out)
{
	char *rest;
	double bytes = strtod(text, &rest);
	const char *unit;

	if (rest != text + strspn(text, "0123456789."))
		return false;
	rest += strspn(rest, " ");
	unit = strchr(units, toupper((uint8_t)*rest));
	if (!*rest || !unit)
		return false;
	if (rest[1] && strcasecmp(rest + 1, "B") != 0 && strcasecmp(rest + 1, "iB") != 0)
		return false;
	bytes *= (double)(UINT64_C(1) << 10 * (unit - units));
	if (bytes < 1 || bytes >= (double)MAIL_QUOTA_UNLIMITED)
		return false;
	*out = (json_int_t)bytes;
	return true;
}

static const char *quota_prepare(struct visit *visit, json_t *request)
{
	const char *text = view_text(request, "quota");
	json_int_t bytes = 0;

	if (!strcasecmp(text, "unlimited"))
		bytes = MAIL_QUOTA_UNLIMITED;
	else if (strcasecmp(text, "default") != 0 && !size_parse(text, &bytes))
		return "Quota: write a size with its unit, such as 500M or 10G, or \"default\" or \"unlimited\".";
	json_object_set_new(request, "quota", json_integer(bytes));
	return NULL;
}

static void quota_name(json_t *account, const char *key, const char *zero)
{
	if (!view_integer(account, key))
		json_object_set_new(account, key, json_string(zero));
	else if (view_integer(account, key) == MAIL_QUOTA_UNLIMITED)
		json_object_set_new(account, key, json_string("unlimited"));
}

static bool quota_load(struct visit *visit)
{
	json_auto_t *account = view_query(visit, page_request(visit, "user.show", "address"));
	const char *unit = units;
	json_int_t count;

	if (!account)
		return false;
	quota_name(account, "quota", "default");
	for (count = view_integer(account, "quota"); count % 1024 == 0 && unit[1]; unit++)
		count /= 1024;
	if (count)
		json_object_set_new(account, "quota", json_sprintf("%lld%c", count, *unit));
	view_fields_preset(visit, account);
	return true;
}

static bool password_load(struct visit *visit)
{
	if (strcmp(visit_field(visit, "address"), visit->principal.name) != 0)
		return true;
	view_redirect(visit, "/password", NULL, NULL);
	return false;
}

static const char *password_prepare(struct visit *visit, json_t *request)
{
	if (strcmp(view_text(request, "password"), view_text(request, "repeated")) != 0)
		return "The two passwords differ.";
	json_object_del(request, "repeated");
	return NULL;
}

static const char *creation_prepare(struct visit *visit, json_t *request)
{
	const char *cause = password_prepare(visit, request);

	if (cause)
		return cause;
	if (!view_holds(request, "password"))
		json_object_set_new(request, "no_login", json_true());
	return quota_prepare(visit, request);
}

static void account_derive(json_t *account)
{
	const char *state = view_holds(account, "login") ? "active" : "no login";

	json_object_set_new(account, "state", json_string(view_holds(account, "suspended") ? "suspended" : state));
	quota_name(account, "quota", "default");
}

static const struct view_field creation_fields[] = {
	{ "address", "Address", VIEW_INPUT_ADDRESS, "With its domain, as in anna@example.org." },
	{ "password", "Password", VIEW_INPUT_NEW_PASSWORD, "A shared mailbox needs none.", .optional = true },
	{ "repeated", "Password again", VIEW_INPUT_NEW_PASSWORD, .optional = true },
	QUOTA_FIELD,
	{ 0 },
};

static const struct view_form accounts_forms[] = {
	{ "add", "Create account", "user.add", "New account", .fields = creation_fields, .prepare = creation_prepare,
	  .done = "Created {address}.", .next = ACCOUNT_HREF },
	{ 0 },
};

static void accounts_show(struct visit *visit, json_t *request)
{
	static const struct view_column columns[] = {
		{ "Address", "address", .href = ACCOUNT_HREF }, { "State", "state", VIEW_CELL_STATE },
		{ "Messages", "messages", VIEW_CELL_NUMBER },   { "Used", "octets", VIEW_CELL_SIZE },
		{ "Quota", "quota", VIEW_CELL_SIZE },           { 0 },
	};
	static const struct view_listing listing = {
		.table = { "users", columns, "No accounts.", account_derive, accounts_forms },
		.search = "Start of an address",
		.filename = "accounts.csv",
		.command_pages = true,
		.by_domain = true,
	};

	page_list_by_prefix(visit, &listing, request);
}

const struct page accounts_page = { "Accounts", "user.list", NULL, accounts_tabs, accounts_forms, accounts_show };

static void removal_report(struct visit *visit, const json_t *answer)
{
	if (view_holds(answer, "kept_until"))
		view_append(visit, "<p>It can be <a href='/accounts/removed'>restored</a> until %t UTC.</p>",
			    view_integer(answer, "kept_until"));
	else
		view_append(visit, "<p>Only a backup can restore it.</p>");
	page_warn_if(visit, answer, "earlier_account_removed", "An earlier account {address} is still kept.");
}

static bool removal_load(struct visit *visit)
{
	json_auto_t *account = view_query(visit, page_request(visit, "user.show", "address"));

	page_warn_if(visit, account, "messages", "Messages in this account: {messages}.");
	return account != NULL;
}

static const struct view_form account_forms[] = {
	{ "password", "Set password", "user.passwd", "New password for {address}",
	  "Application passwords stay valid. If the account was stolen, remove them too.",
	  VIEW_FIELDS(ADDRESS_KEY, { "password", "Password", VIEW_INPUT_NEW_PASSWORD },
		      { "repeated", "Password again", VIEW_INPUT_NEW_PASSWORD }),
	  .load = password_load, .prepare = password_prepare, .done = "Changed the password.", .when = "!directory" },
	{ "quota", "Set quota", "quota.set", "Quota of {address}", .fields = VIEW_FIELDS(ADDRESS_KEY, QUOTA_FIELD),
	  .load = quota_load, .prepare = quota_prepare, .done = "Changed the quota." },
	{ "rename", "Rename", "user.rename", "Rename {address}",
	  "The old address becomes an alias. The account's sessions end.",
	  VIEW_FIELDS(ADDRESS_KEY, { "new_address", "New address", VIEW_INPUT_ADDRESS, .value = "{address}" }),
	  .done = "Renamed {old_address} to {address}.", .next = ACCOUNT_HREF, .when = "!directory" },
	{ "resume", "Resume", "user.resume", "Resume {address}?",
	  "The account can log in again, and its queued mail is sent.", VIEW_FIELDS(ADDRESS_KEY),
	  .done = "Resumed the account.", .when = "suspended" },
	{ "second-factor", "Reset second factor", "user.totp.remove", "Reset the second factor of {address}?",
	  "The password alone then opens the account's pages. Make sure that the request comes from its owner.",
	  VIEW_FIELDS(ADDRESS_KEY), .done = "Removed the second factor.", .when = "second_factor", .danger = true },
	{ "suspend", "Suspend", "user.suspend", "Suspend {address}?",
	  "This ends the account's sessions, refuses its logins and holds its queued mail. Mail for it keeps arriving.",
	  VIEW_FIELDS(ADDRESS_KEY), .done = "Suspended the account.", .when = "!suspended", .danger = true },
	{ "remove", "Remove account", "user.remove", "Remove {address}?",
	  "This removes the account with all its mail. If the site keeps deleted mail, it can be restored for a time.",
	  VIEW_FIELDS(ADDRESS_KEY, { "purge", "Erase it at once, so that it cannot be restored", VIEW_INPUT_CHECK,
				     .optional = true, .role = ROLE_ADMINISTRATOR }),
	  .load = removal_load, .report = removal_report, .done = "Removed {address}.", .next = "/accounts",
	  .danger = true },
	{ 0 },
};

static void account_show(struct visit *visit, json_t *request)
{
	static const struct view_column facts[] = {
		{ "State", "state", VIEW_CELL_STATE },    { "Messages", "messages" },
		{ "Used", "octets", VIEW_CELL_SIZE },     { "Quota", "effective_quota", VIEW_CELL_SIZE },
		{ "Second factor", "second_factor" },     { "From the directory", "directory" },
		{ "Created", "created", VIEW_CELL_TIME }, { 0 },
	};
	json_auto_t *account = view_query(visit, request), *factor = NULL;
	const json_int_t quota = view_integer(account, "effective_quota");

	if (!account)
		return;
	if (quota && view_integer(account, "octets") >= quota)
		view_notice(visit, VIEW_WARNING, "The account has reached its quota and receives no mail.");
	page_warn_if(visit, account, "master", "This is a master user: it can log in as any other account.");
	if (view_is_offered(visit, "user.totp.show"))
		factor = view_query(visit, page_request(visit, "user.totp.show", "address"));
	json_object_set(account, "second_factor", json_object_get(factor, "enabled"));
	account_derive(account);
	quota_name(account, "effective_quota", "unlimited");
	view_facts(visit, facts, account);
	view_buttons(visit, account_forms, account, false);
}

const struct page account_page = { "{address}", "user.show", "address", account_tabs, account_forms, account_show };
