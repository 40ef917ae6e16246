// SPDX-License-Identifier: GPL-2.0-or-later
/* An account's vacation reply and forwarding. */
#include "porcupined/front/web/console/page.h"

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
	{ 0 },
};

void page_route_show(struct visit *visit, const json_t *answer)
{
	static const struct {
		const char *when, *text;
	} steps[] = {
		{ "redirected", "An alias with this address sends it to {redirected}." },
		{ "script", "The Sieve script \"{script}\" filters it." },
		{ "script_redirects", "That script can redirect it to {script_redirects}." },
		{ "forwarded", "It is forwarded to {forwarded}." },
		{ "kept", "It is stored in this account." },
		{ "!kept", "No copy is stored in this account." },
	};
	const json_t *route = json_object_get(answer, "route");

	view_append(visit, "<section class=card><h2>New mail</h2><ul>");
	for (size_t i = 0; i < KEEL_COUNT(steps); i++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

		if (view_holds(route, steps[i].when))
			view_append(visit, "<li>%s", view_expand(&text, visit, steps[i].text, route));
	}
	view_append(visit, "</ul></section>");
}

static void forwarding_show(struct visit *visit, json_t *request)
{
	json_auto_t *answer = NULL;

	json_object_set_new(request, "route", json_true());
	answer = view_query(visit, request);
	if (!answer)
		return;
	page_route_show(visit, answer);
	if (view_holds(answer, "targets"))
		view_facts(visit, VIEW_COLUMNS({ "Forwards to", "targets" }, { "Keeps a copy", "keep" }), answer);
	else
		view_append(visit, "<p class='card empty'>The account has no forwarding address of its own.</p>");
	view_buttons(visit, forwarding_forms, answer, false);
}

const struct page forwarding_page = { "{address}",  "user.forward.show", "address",
				      account_tabs, forwarding_forms,    .show = forwarding_show };
