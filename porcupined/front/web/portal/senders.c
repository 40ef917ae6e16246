// SPDX-License-Identifier: GPL-2.0-or-later
/* The account's allowed and blocked senders. */
#include "porcupined/front/web/portal/portal.h"

static const struct view_form forms[] = {
	{
		.name = "remove",
		.label = "Remove",
		.verb = "user.senders.remove",
		.title = "Remove this entry?",
		.text = "New mail from this sender will be filtered like any other mail.",
		.fields = VIEW_FIELDS({ "name", .input = VIEW_INPUT_HIDDEN }),
		.done = "The entry has been removed.",
		.per_row = true,
		.prepare = portal_request_prepare,
	},
	{ 0 },
};

/* A sender and its forgery have the same name, so the form sends the ID. */
static void row_derive(json_t *row)
{
	json_object_set(row, "sender", json_object_get(row, "name"));
	json_object_set(row, "name", json_object_get(row, "id"));
	if (!*view_text(row, "proof"))
		json_object_set_new(row, "proof", json_string("An unproven source"));
}

static const struct view_table table = {
	.key = "senders",
	.columns = VIEW_COLUMNS({ "Sender", "sender" }, { "State", "state" }, { "Kind", "kind" },
				{ "When sent by", "proof" }, { "Since", "added", VIEW_CELL_TIME }),
	.empty = "You have no allowed or blocked senders.",
	.derive = row_derive,
	.forms = forms,
};

void portal_senders_serve(struct visit *visit)
{
	json_auto_t *answer = NULL;

	if (view_forms_serve(visit, forms))
		return;
	view_begin(visit, "Senders");
	view_append(visit, "<p>Mail from a blocked sender goes to Junk, and mail from an allowed sender does not. "
			   "If your site uses sender lists, moving a message to Junk blocks its sender. "
			   "Moving it out of Junk, or answering it, allows the sender.</p>");
	answer = portal_query(visit, "user.senders.list", NULL);
	view_table(visit, &table, answer);
	view_end(visit);
}
