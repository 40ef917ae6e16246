// SPDX-License-Identifier: GPL-2.0-or-later
/* The members and the staff of a mailing list. */
#include "porcupined/front/web/console/page.h"

#define PEOPLE_FIELD \
	{ \
		"addresses", "Addresses", VIEW_INPUT_LIST, "One address a line." \
	}
#define PERSON_FIELD \
	{ \
		"addresses", .input = VIEW_INPUT_HIDDEN, .value = "{address}" \
	}

static const char *person_prepare(struct visit *visit, json_t *request)
{
	json_object_set_new(request, "addresses", json_pack("[s]", visit_field(visit, "addresses")));
	return NULL;
}

static const struct view_form member_forms[] = {
	{ "add", "Add members", "list.members.add", "New members of {address}",
	  .fields = VIEW_FIELDS(ADDRESS_KEY, PEOPLE_FIELD),
	  .done = "Members added: {added}; resumed: {resumed}; already present: {unchanged}." },
	{ "resume", "Resume", "list.members.add", "Resume {addresses}?",
	  "Posts to this member have bounced. It receives them again.", VIEW_FIELDS(ADDRESS_KEY, PERSON_FIELD),
	  .prepare = person_prepare, .done = "Resumed {addresses}.", .when = "suspended", .per_row = true },
	{ "remove", "Remove", "list.members.remove", "Remove {addresses}?",
	  "It no longer receives the posts of {address}.", VIEW_FIELDS(ADDRESS_KEY, PERSON_FIELD),
	  .prepare = person_prepare, .done = "Removed {addresses}.", .per_row = true, .danger = true },
	{ "remove-selected", "Remove", "list.members.remove", "Remove the selected members?",
	  "They no longer receive the posts of {address}.", VIEW_FIELDS(ADDRESS_KEY, PERSON_FIELD),
	  .prepare = person_prepare, .done = "Removed.", .per_selection = true, .danger = true },
	{ 0 },
};

static void member_derive(json_t *member)
{
	json_object_set_new(member, "state", json_string(view_holds(member, "suspended") ? "suspended" : "active"));
}

static void members_show(struct visit *visit, json_t *request)
{
	static const struct view_column columns[] = {
		{ "Address", "address" },
		{ "State", "state", VIEW_CELL_STATE },
		{ "Since", "since", VIEW_CELL_TIME },
		{ "Days with bounces", "bounce_days", VIEW_CELL_NUMBER },
		{ 0 },
	};
	static const struct view_listing listing = {
		.table = { "members", columns, "No members.", member_derive, member_forms, "address" },
		.search = "Start of an address",
		.filename = "members.csv",
		.command_pages = true,
	};

	page_list_by_prefix(visit, &listing, request);
}

const struct page members_page = { "{address}", "list.members.list", "address", list_tabs, member_forms, members_show };

static const struct view_choice roles[] = {
	{ "owner", "Owner" },
	{ "moderator", "Moderator" },
	{ "poster", "Poster" },
	{ 0 },
};

static const struct view_form staff_forms[] = {
	{ "add", "Add staff", "list.members.add", "New staff of {address}",
	  .fields = VIEW_FIELDS(ADDRESS_KEY, PEOPLE_FIELD, { "role", "Role", VIEW_INPUT_CHOICE, .choices = roles }),
	  .done = "Added: {added}; already present: {unchanged}." },
	{ "remove", "Remove", "list.members.remove", "Remove the {role} {addresses}?",
	  "Its other roles in {address} stay.",
	  VIEW_FIELDS(ADDRESS_KEY, PERSON_FIELD, { "role", .input = VIEW_INPUT_HIDDEN }), .prepare = person_prepare,
	  .done = "Removed {addresses}.", .per_row = true, .danger = true },
	{ 0 },
};

static void staff_show(struct visit *visit, json_t *request)
{
	static const struct view_column columns[] = { { "Address", "address" }, { "Role", "role" }, { 0 } };
	static const struct view_table table = { "staff", columns, "No owners, moderators or posters.",
						 .forms = staff_forms };
	json_auto_t *list = view_query(visit, request), *staff = json_array();

	if (!list)
		return;
	for (const struct view_choice *role = roles; role->value; role++) {
		json_t *address;
		char key[16];
		size_t i;

		snprintf(key, sizeof(key), "%ss", role->value);
		json_array_foreach(json_object_get(list, key), i, address)
			json_array_append_new(staff, json_pack("{s:O, s:s}", "address", address, "role", role->value));
	}
	json_object_set(list, table.key, staff);
	view_table(visit, &table, list);
	view_buttons(visit, staff_forms, list, false);
}

const struct page staff_page = { "{address}", "list.show", "address", list_tabs, staff_forms, staff_show };
