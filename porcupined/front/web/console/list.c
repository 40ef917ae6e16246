// SPDX-License-Identifier: GPL-2.0-or-later
/* Mailing lists and their options. */
#include "porcupined/front/web/console/page.h"

#define LIST_HREF "/lists/show?address={address}"

#define POST_HINT \
	"Other authors' posts are held for approval. An outside author can be forged unless DMARC is enforced."

static const struct view_choice posters[] = {
	{ "members", "Members" },
	{ "anyone", "Anyone" },
	{ "moderators", "Moderators" },
	{ "nobody", "Every post needs approval" },
	{ 0 },
};

static const struct view_choice subscribers[] = {
	{ "moderated", "After approval" },
	{ "anyone", "Open to anyone" },
	{ "nobody", "Closed" },
	{ 0 },
};

static const struct view_choice authors[] = {
	{ "list", "The list's address" },
	{ "author", "The author's address" },
	{ 0 },
};

static const struct view_field creation_fields[] = {
	{ "address", "Address", VIEW_INPUT_ADDRESS, "With its domain, as in team@example.org." },
	{ "description", "Description", .optional = true },
	{ "owners", "Owners", VIEW_INPUT_LIST, "One address a line.", .optional = true },
	{ "post", "Posting", VIEW_INPUT_CHOICE, POST_HINT, .choices = posters },
	{ "subscribe", "Subscribing", VIEW_INPUT_CHOICE, .choices = subscribers },
	{ 0 },
};

static const struct view_form lists_forms[] = {
	{ "add", "Create list", "list.create", "New mailing list", .fields = creation_fields,
	  .done = "Created {address}.", .next = "/lists/members?address={address}" },
	{ 0 },
};

static void lists_show(struct visit *visit, json_t *request)
{
	static const struct view_column columns[] = {
		{ "Address", "address", .href = LIST_HREF },
		{ "Description", "description" },
		{ "Members", "members", VIEW_CELL_NUMBER, .href = "/lists/members?address={address}" },
		{ "Held posts", "held", VIEW_CELL_NUMBER, .href = "/lists/held?address={address}",
		  .verb = "list.held.list" },
		{ 0 },
	};
	static const struct view_listing listing = {
		.table = { "lists", columns, "No mailing lists.", .forms = lists_forms },
		.search = "Start of an address",
		.filename = "lists.csv",
		.command_pages = true,
		.by_domain = true,
	};

	page_list_by_prefix(visit, &listing, request);
}

const struct page lists_page = { "Mailing lists", "list.list", .forms = lists_forms, .show = lists_show };

static bool options_load(struct visit *visit)
{
	return page_preset(visit, "list.show");
}

static const struct view_field option_fields[] = {
	ADDRESS_KEY,
	{ "description", "Description", .optional = true, .keep_empty = true },
	{ "post", "Posting", VIEW_INPUT_CHOICE, POST_HINT, .choices = posters },
	{ "subscribe", "Subscribing", VIEW_INPUT_CHOICE, .choices = subscribers },
	{ "from", "From field", VIEW_INPUT_CHOICE, .choices = authors },
	{ "rate", "Posts an hour", VIEW_INPUT_NUMBER, "Of one author. Further posts are held." },
	{ 0 },
};

static const struct view_form list_forms[] = {
	{ "set", "Change options", "list.set", "Options of {address}", .fields = option_fields, .load = options_load,
	  .done = "Saved the options." },
	{ "remove", "Remove list", "list.remove", "Remove the list {address}?",
	  "This deletes its members and held posts. Export the members first if you may need them.",
	  VIEW_FIELDS(ADDRESS_KEY), .done = "Removed {address}.", .next = "/lists", .danger = true },
	{ 0 },
};

static void list_show(struct visit *visit, json_t *request)
{
	static const struct view_column facts[] = {
		{ "Description", "description" },
		{ "Posting", "post" },
		{ "Subscribing", "subscribe" },
		{ "From field", "from" },
		{ "Posts an hour", "rate" },
		{ "Members", "members" },
		{ "Suspended for bounces", "suspended" },
		{ "Held posts", "held" },
		{ "Created", "created", VIEW_CELL_TIME },
		{ 0 },
	};
	json_auto_t *list = view_query(visit, request);

	if (!list)
		return;
	view_facts(visit, facts, list);
	view_buttons(visit, list_forms, list, false);
}

const struct page list_page = { "{address}", "list.show", "address", list_tabs, list_forms, list_show };
