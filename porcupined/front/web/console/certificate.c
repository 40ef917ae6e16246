// SPDX-License-Identifier: GPL-2.0-or-later
/* The certificates that ACME manages. */
#include "porcupined/front/web/console/page.h"

static const struct view_form forms[] = {
	{ "renew", "Renew", "acme.renew", "Renew the certificate for {name}?",
	  "This orders it now with a new key, for all names that share it. If the name has TLSA records, withdraw them first, or senders that use DANE "
	  "defer their mail. Authorities limit how often a name can be ordered.",
	  VIEW_FIELDS({ "name", .input = VIEW_INPUT_HIDDEN }),
	  .done = "The order has ended. The list shows its result.", .when = "!state=unused", .per_row = true },
	{ 0 },
};

static void error_append(struct visit *visit, const json_t *certificate)
{
	if (view_holds(certificate, "error"))
		view_append(visit, "<div class=hint>%s</div>", view_text(certificate, "error"));
}

static void state_append(struct visit *visit, const json_t *answer)
{
	const json_t *problem;
	size_t i;

	if (view_holds(answer, "enabled"))
		view_append(visit, "<p class=hint>Authority: %s</p>", view_text(answer, "authority"));
	else
		view_append(visit, "<p class='notice info'>Automatic certificates are off. To turn them on, run "
				   "<code>porcupinectl acme enable</code> on a node.</p>");
	json_array_foreach(json_object_get(answer, "problems"), i, problem)
		view_notice(visit, VIEW_WARNING, view_text(problem, "text"));
}

static void certificates_show(struct visit *visit, json_t *request)
{
	static const struct view_column columns[] = {
		{ "Name", "name", .detail = error_append },
		{ "State", "state", VIEW_CELL_STATE },
		{ "Expires", "not_after", VIEW_CELL_TIME },
		{ "Next order", "next_order", VIEW_CELL_TIME },
		{ 0 },
	};
	static const struct view_listing listing = {
		.table = { "certificates", columns, "No certificates have been ordered.", .forms = forms },
		.search = "Name or state",
		.filename = "certificates.csv",
		.summarize = state_append,
	};

	view_listing(visit, &listing, request);
}

const struct page certificates_page = { "Certificates", "certificate.list", .forms = forms, .show = certificates_show };
