// SPDX-License-Identifier: GPL-2.0-or-later
/* An account's vacation reply and forwarding, and the list of the accounts that forward outside. */
#include "porcupined/front/web/console/page.h"

#define SCRIPT_OFF_FORM \
	{ \
		"script-off", "Turn off the script", "sieve.deactivate", "Turn off the Sieve script of {address}?", \
			"All its rules stop, also those that sort mail. The script is kept, and its owner can turn it on again.", \
			VIEW_FIELDS(ADDRESS_KEY), .done = "The script is off.", .when = "script" \
	}

static bool vacation_load(struct visit *visit)
{
	return page_preset(visit, "user.vacation.show");
}

static const struct view_field vacation_fields[] = {
	ADDRESS_KEY,
	{ "enabled", "Send a vacation reply", VIEW_INPUT_CHECK },
	{ "subject", "Subject", .optional = true, .keep_empty = true },
	{ "text", "Text", VIEW_INPUT_AREA, .keep_empty = true },
	{ "start", "First day", VIEW_INPUT_DATE, .optional = true, .keep_empty = true },
	{ "end", "Last day", VIEW_INPUT_DATE, .optional = true, .keep_empty = true },
	{ 0 },
};

static const struct view_form vacation_forms[] = {
	{ "set", "Change reply", "user.vacation.set", "Vacation reply of {address}", .fields = vacation_fields,
	  .load = vacation_load, .done = "Saved the vacation reply." },
	SCRIPT_OFF_FORM,
	{ 0 },
};

static void vacation_show(struct visit *visit, json_t *request)
{
	static const struct view_column facts[] = {
		{ "State", "state", VIEW_CELL_STATE },
		{ "First day", "start" },
		{ "Last day", "end" },
		{ "Subject", "subject" },
		{ "Text", "text" },
		{ 0 },
	};
	json_auto_t *answer = view_query(visit, request);

	if (!answer)
		return;
	page_warn_if(visit, answer, "script", "A filter rule of the Sieve script \"{script}\" can reply to new mail.");
	if (view_holds(answer, "script") && view_holds(answer, "state=off"))
		json_object_set_new(answer, "state", json_string("a filter rule replies"));
	view_facts(visit, facts, answer);
	view_buttons(visit, vacation_forms, answer, false);
}

const struct page vacation_page = { "{address}",  "user.vacation.show", "address",
				    account_tabs, vacation_forms,       .show = vacation_show };

static bool forwarding_load(struct visit *visit)
{
	return page_preset(visit, "user.forward.show");
}

static const struct view_field forwarding_fields[] = {
	ADDRESS_KEY,
	{ "targets", "Forward to", VIEW_INPUT_LIST, "One address a line. None turns forwarding off.",
	  .keep_empty = true },
	{ "keep", "Keep a copy in this account", VIEW_INPUT_CHECK },
	{ 0 },
};

static const struct view_form forwarding_forms[] = {
	{ "set", "Change forwarding", "user.forward.set", "Forwarding of {address}", .fields = forwarding_fields,
	  .load = forwarding_load, .done = "Saved the forwarding." },
	SCRIPT_OFF_FORM,
	{ 0 },
};

struct step {
	const char *when, *text;
};

static void steps_append(struct visit *visit, const struct step *steps, const json_t *row)
{
	for (const struct step *step = steps; step->when; step++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

		if (view_holds(row, step->when))
			view_append(visit, "<li>%s", view_expand(&text, visit, step->text, row));
	}
}

void page_route_show(struct visit *visit, const json_t *answer)
{
	static const struct step alias[] = { { "redirected", "An alias with this address sends it to {redirected}." },
					     { 0 } };
	static const struct step filters[] = {
		{ "script", "The Sieve script \"{script}\" filters it." },
		{ "script_redirects", "That script can redirect it to {script_redirects}." },
		{ "script_notifies", "That script can send notifications about it to {script_notifies}." },
		{ "script_unknown", "That script can send it to an unknown address, which it computes." },
		{ "script_replies", "That script can send a vacation reply." },
		{ "forwarded", "It is forwarded to {forwarded}." },
		{ 0 },
	};
	const json_t *route = json_object_get(answer, "route");

	view_append(visit, "<section class=card><h2>New mail</h2>");
	page_warn_if(visit, route, "forbidden",
		     "The setting forward.allowed_domains forbids {forbidden}. The account keeps that mail instead.");
	view_append(visit, "<ul>");
	steps_append(visit, alias, route);
	steps_append(visit, filters, route);
	if (!view_holds(route, "kept"))
		view_append(visit, "<li>No copy is stored in this account.");
	else
		view_append(visit, "<li>It is stored in this account%s.",
			    view_holds(route, "script") ? " if the script keeps it" : "");
	view_append(visit, "</ul>");
	if (json_object_get(route, "dormant")) {
		view_append(visit, "<h3>Once the account's filters run again</h3><ul>");
		steps_append(visit, filters, json_object_get(route, "dormant"));
		view_append(visit, "</ul>");
	}
	view_append(visit, "</section>");
}

static void forwarding_show(struct visit *visit, json_t *request)
{
	json_auto_t *answer = NULL;
	const json_t *filters;

	json_object_set_new(request, "route", json_true());
	answer = view_query(visit, request);
	if (!answer)
		return;
	page_route_show(visit, answer);
	if (view_holds(answer, "targets"))
		view_facts(visit, VIEW_COLUMNS({ "Forwards to", "targets" }, { "Keeps a copy", "keep" }), answer);
	else
		view_append(visit, "<p class='card empty'>The account has no forwarding address of its own.</p>");
	filters = json_object_get(answer, "route");
	if (json_object_get(filters, "dormant"))
		filters = json_object_get(filters, "dormant");
	json_object_set(answer, "script", json_object_get(filters, "script"));
	view_buttons(visit, forwarding_forms, answer, false);
}

const struct page forwarding_page = { "{address}",  "user.forward.show", "address",
				      account_tabs, forwarding_forms,    .show = forwarding_show };

static void outside_derive(json_t *row)
{
	if (view_holds(row, "unknown"))
		json_array_append_new(json_object_get(row, "outside"), json_string("unknown (a script computes it)"));
	json_object_set_new(row, "state", json_string(view_holds(row, "dormant") ? "dormant" : "active"));
}

static void outside_show(struct visit *visit, json_t *request)
{
	static const struct view_column columns[] = {
		{ "Account", "address", .href = "/accounts/forwarding?address={address}" },
		{ "Outside targets", "outside" },
		{ "Forbidden", "forbidden" },
		{ "Filters", "state", VIEW_CELL_STATE },
		{ 0 },
	};
	static const struct view_listing listing = {
		.table = { "users", columns, "No account forwards mail outside the site.", outside_derive },
		.search = "Account or target",
		.filename = "forwarding.csv",
		.command_pages = true,
		.by_domain = true,
	};

	view_append(visit,
		    "<p class=hint>These accounts send mail outside the site by forwarding, a Sieve script or an "
		    "alias of their own name. The setting forward.allowed_domains limits the first two.</p>");
	page_list_by_text(visit, &listing, request);
}

const struct page outside_page = { "Accounts", "user.forward.list", .tabs = accounts_tabs, .show = outside_show };
