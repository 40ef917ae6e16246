// SPDX-License-Identifier: GPL-2.0-or-later
/* The search for people, and the page of one. */
#include "porcupined/front/web/console/page.h"

static void account_derive(json_t *account)
{
	const char *state = view_holds(account, "login") ? "active" : "no login";

	if (view_holds(account, "left"))
		state = "left";
	else if (view_holds(account, "suspended"))
		state = "suspended";
	json_object_set_new(account, "state", json_string(state));
	page_quota_name(account, "quota", "default");
}

/* ---- the list ---- */

static void name_append(struct visit *visit, const json_t *account)
{
	if (view_holds(account, "name"))
		view_append(visit, "<div>%s</div>", view_text(account, "name"));
	if (view_holds(account, "alias"))
		view_append(visit, "<div class=hint>Has the alias %s</div>", view_text(account, "alias"));
}

/* This is not a state, since an import reads the exported states. */
static void full_mark_append(struct visit *visit, const json_t *account)
{
	if (view_holds(account, "full"))
		view_append(visit, " <span class='badge warn'>full</span>");
}

static void link_append(struct visit *visit, const char *href, const json_t *row)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer url = { 0 };

	view_append(visit, "<a href='%s'>%s</a>", view_url(&url, visit, href, row), view_text(row, "address"));
}

static void aliases_append(struct visit *visit, const json_t *answer)
{
	const json_t *alias;
	size_t i;

	if (!view_holds(answer, "aliases"))
		return;
	view_append(visit, "<p>Aliases and groups that match: ");
	json_array_foreach(json_object_get(answer, "aliases"), i, alias) {
		view_append(visit, i ? ", " : "");
		link_append(visit, "/aliases?q={address}", alias);
	}
	view_append(visit, "</p>");
}

static void accounts_show(struct visit *visit, json_t *request)
{
	static const struct view_column columns[] = {
		{ "Address", "address", .href = ACCOUNT_HREF, .detail = name_append },
		{ "State", "state", VIEW_CELL_STATE, .detail = full_mark_append },
		{ "Messages", "messages", VIEW_CELL_NUMBER },
		{ "Used", "octets", VIEW_CELL_SIZE },
		{ "Quota", "quota", VIEW_CELL_SIZE },
		{ "Name", "name", .is_export_only = true },
		{ 0 },
	};
	static const struct view_choice orders[] = { { "", "Address" }, { "usage", "Usage" }, { 0 } };
	static const struct view_listing listing = {
		.table = { "users", columns, "No accounts.", account_derive, accounts_forms, "address" },
		.search = "Name, address or alias",
		.filename = "accounts.csv",
		.command_pages = true,
		.by_domain = true,
		.orders = orders,
		.no_match = "No account matches the search.",
		.summarize = aliases_append,
	};

	page_list_by_text(visit, &listing, request);
}

const struct page accounts_page = { "Accounts", "user.search", NULL, accounts_tabs, accounts_forms, accounts_show };

/* ---- one person ---- */

static void memberships_show(struct visit *visit, const json_t *person)
{
	static const struct {
		const char *title, *key, *text, *href; /* the last two are templates */
	} parts[] = {
		{ "Addresses", "addresses", "{address}" },
		{ "Groups", "groups", "{address}", GROUP_HREF },
		{ "Lists", "lists", "{address} ({role})", "/lists/show?address={address}" },
		{ "Has access to", "received", "{owner}", "/accounts/shares?address={owner}" },
		{ "Shared with", "shares", "{user}" },
		{ "Named by", "references", "{holder} ({kind})" },
	};

	view_append(visit, "<section class=card><h2>Addresses and memberships</h2>");
	for (size_t part = 0; part < KEEL_COUNT(parts); part++) {
		const json_t *row;
		size_t i;

		if (!view_holds(person, parts[part].key))
			continue;
		view_append(visit, "<h3>%s</h3><ul>", parts[part].title);
		json_array_foreach(json_object_get(person, parts[part].key), i, row) {
			KEEL_CLEANUP(keel_buffer_free) struct keel_buffer url = { 0 }, text = { 0 };
			const char *label = view_expand(&text, visit, parts[part].text, row);

			if (parts[part].href)
				view_append(visit, "<li><a href='%s'>%s</a>",
					    view_url(&url, visit, parts[part].href, row), label);
			else
				view_append(visit, "<li>%s", label);
		}
		view_append(visit, "</ul>");
	}
	view_append(visit, "</section>");
}

/* The heirs are the targets of the account's forwarding, which only its details have. */
static void leaver_show(struct visit *visit, json_t *account)
{
	const json_t *route = json_object_get(account, "route");

	if (!route) {
		view_notice(visit, VIEW_INFO, "This person has left.");
	} else if (view_holds(route, "forwarded")) {
		view_notice(visit, VIEW_INFO, "This person has left. New mail goes to the heir.");
		json_object_set(account, "heir", json_object_get(route, "forwarded"));
	} else {
		view_notice(visit, VIEW_WARNING,
			    "This person has left, and has no heir. The tab Forwarding names one.");
	}
}

static void facts_show(struct visit *visit, json_t *account)
{
	static const struct view_column facts[] = {
		{ "Name", "name" },
		{ "State", "state", VIEW_CELL_STATE },
		{ "Heir", "heir" },
		{ "Role", "role" },
		{ "Messages", "messages" },
		{ "Used", "octets", VIEW_CELL_SIZE },
		{ "Quota", "effective_quota", VIEW_CELL_SIZE },
		{ "Second factor", "second_factor" },
		{ "From the directory", "directory" },
		{ "Created", "created", VIEW_CELL_TIME },
		{ 0 },
	};
	json_auto_t *factor = view_query(visit, page_request(visit, "user.totp.show", "address"));

	if (view_holds(account, "left"))
		leaver_show(visit, account);
	page_warn_if(visit, account, "full", "The account has reached its quota, and defers mail that does not fit.");
	page_warn_if(visit, account, "master", "This is a master user: it can log in as any other account.");
	/* The first answer to a theft is often to disable the user in the directory. */
	json_object_set_new(account, "can_be_stolen",
			    json_boolean(!view_holds(account, "left") || view_holds(account, "directory")));
	json_object_set(account, "second_factor", json_object_get(factor, "enabled"));
	if (json_object_set(account, "role", json_object_get(json_object_get(account, "role"), "role")))
		json_object_del(account, "role");
	account_derive(account);
	page_quota_name(account, "effective_quota", "unlimited");
	view_facts(visit, facts, account);
	view_buttons(visit, account_forms, account, false);
}

/* The details need every shard. Without them, the page still has its buttons. */
static void account_show(struct visit *visit, json_t *request)
{
	json_auto_t *account = view_query(visit, request), *person = NULL;

	if (!account)
		return;
	person = page_preview(visit, page_request(visit, "user.show", "address"), "details");
	facts_show(visit, person ? person : account);
	if (!person)
		return;
	view_append(visit, "<div class='cards whole'>");
	memberships_show(visit, person);
	page_route_show(visit, person);
	view_append(visit, "</div>");
	page_changes_show(visit);
}

const struct page account_page = { "{address}", "user.show", "address", account_tabs, account_forms, account_show };
