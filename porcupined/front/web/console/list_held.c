// SPDX-License-Identifier: GPL-2.0-or-later
/* The posts that wait for a moderator. */
#include "porcupined/filter/list/message.h"
#include "porcupined/front/web/console/page.h"

#define TEXT_SHOWN_BYTES (64 << 10) /* by list.held.list */

static void post_derive(json_t *post)
{
	if (!view_holds(post, "subject"))
		json_object_set_new(post, "subject", json_string("(no subject)"));
	for (size_t i = 0; i < LIST_REASON_COUNT; i++)
		if (!strcmp(view_text(post, "reason"), list_reasons[i].key))
			json_object_set_new(post, "reason", json_string(list_reasons[i].text));
}

static const struct view_column columns[] = {
	{ "Subject", "subject", .href = "/lists/held/show?address={address}&id={id}" },
	{ "From", "from" },
	{ "Held because", "reason" },
	{ "Received", "date", VIEW_CELL_TIME },
	{ 0 },
};

/* Shows the facts of the post that the field "id" names. Takes over request. Returns the post, or NULL. */
static json_t *post_describe(struct visit *visit, json_t *request)
{
	json_auto_t *answer = NULL;
	json_t *post;

	json_object_set_new(request, "id", json_string(visit_field(visit, "id")));
	answer = view_query(visit, request);
	post = json_array_get(json_object_get(answer, "held"), 0);
	post_derive(post);
	view_facts(visit, columns, post);
	return json_incref(post);
}

static bool decision_load(struct visit *visit)
{
	json_auto_t *post = post_describe(visit, page_request(visit, "list.held.list", "address"));

	return post != NULL;
}

static const char *decision_prepare(struct visit *visit, json_t *request)
{
	json_object_del(request, "id");
	json_object_set_new(request, "ids", json_pack("[s]", visit_field(visit, "id")));
	return NULL;
}

static const struct view_field fields[] = { ADDRESS_KEY, { "id", .input = VIEW_INPUT_HIDDEN }, { 0 } };

static const struct view_form forms[] = {
	{ "approve", "Approve", "list.approve", "Approve this message?",
	  "The list {address} accepts it. This cannot be undone.", fields, .load = decision_load,
	  .prepare = decision_prepare, .done = "Approved the message.", .per_row = true },
	{ "reject", "Reject", "list.reject", "Reject this message?", "The list {address} deletes it.", fields,
	  .load = decision_load, .prepare = decision_prepare, .done = "Rejected the message.", .per_row = true,
	  .danger = true },
	{ "approve-selected", "Approve", "list.approve", "Approve the selected messages?",
	  "The list {address} accepts them. This cannot be undone.", fields, .load = decision_load,
	  .prepare = decision_prepare, .done = "Approved.", .per_selection = true },
	{ "reject-selected", "Reject", "list.reject", "Reject the selected messages?",
	  "The list {address} deletes them.", fields, .load = decision_load, .prepare = decision_prepare,
	  .done = "Rejected.", .per_selection = true, .danger = true },
	{ 0 },
};

static void held_show(struct visit *visit, json_t *request)
{
	static const struct view_listing listing = {
		.table = { "held", columns, "No posts are held.", post_derive, forms, "id" },
		.search = "Sender or subject",
		.filename = "held.csv",
	};

	view_listing(visit, &listing, request);
}

const struct page held_page = { "{address}", "list.held.list", "address", list_tabs, forms, held_show };

static void post_show(struct visit *visit, json_t *request)
{
	json_auto_t *post = post_describe(visit, request);

	if (!post)
		return;
	view_row_buttons(visit, "/lists/held", forms, post);
	if (view_integer(post, "size") > TEXT_SHOWN_BYTES)
		view_notice(visit, VIEW_WARNING, "Only the first 64 KiB of the message are shown.");
	view_append(visit,
		    "<pre class=card>%s</pre><details><summary>Source</summary><pre class=card>%s</pre></details>",
		    view_text(post, "content"), view_text(post, "text"));
}

const struct page post_page = { "{address}", "list.held.list", "address", list_tabs, NULL, post_show };
