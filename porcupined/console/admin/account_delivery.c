// SPDX-License-Identifier: GPL-2.0-or-later
/* An account's vacation reply and forwarding. */
#include "porcupined/console/admin/page.h"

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

static void forwarding_show(struct visit *visit, json_t *request)
{
	json_auto_t *answer = view_query(visit, request);

	if (!answer)
		return;
	if (view_holds(answer, "targets"))
		view_facts(visit, VIEW_COLUMNS({ "Forwards to", "targets" }, { "Keeps a copy", "keep" }), answer);
	else
		view_append(visit, "<p class='card empty'>Forwarding is off.</p>");
	view_buttons(visit, forwarding_forms, answer, false);
	view_append(visit, "<p class=hint>The account's own Sieve script can also redirect mail.</p>");
}

const struct page forwarding_page = { "{address}",  "user.forward.show", "address",
				      account_tabs, forwarding_forms,    .show = forwarding_show };
