// SPDX-License-Identifier: GPL-2.0-or-later
/* The members of a mailing list, and the people in its other roles. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>
#include <time.h>

#include "porcupined/admin/list/list.h"
#include "porcupined/admin/listing.h"
#include "porcupined/mail/value/address.h"
#include "tools/lib/keel/cleanup.h"

enum action { ACTION_ADD, ACTION_IMPORT, ACTION_REMOVE };

struct roster_edit {
	struct list_state state;
	enum list_role role;
	enum action action;
	struct keel_buffer given; /* struct list_row, by id */
	size_t changed, resumed;
};

static int row_compare_id(const void *a, const void *b)
{
	return strcmp(((const struct list_row *)a)->id, ((const struct list_row *)b)->id);
}

static int row_compare_address(const void *a, const void *b)
{
	return strcasecmp(((const struct list_row *)a)->person.address, ((const struct list_row *)b)->person.address);
}

static int row_check(const struct admin *admin, const struct list *list, const char *address, bool checked,
		     struct keel_buffer *error)
{
	char local[LIST_ADDRESS_SIZE], stem[LIST_ADDRESS_SIZE];
	struct mail_resolve found = { .local_part = local };

	snprintf(local, sizeof(local), "%.*s", (int)strcspn(address, "@"), address);
	snprintf(stem, sizeof(stem), "%s@%s", list->stem, list->domain);
	if (address_parse(address, false, found.address))
		return -ENOMEM;
	if (!strcmp(found.address, list->address) || !strcmp(found.address, stem))
		return admin_say(error, -EINVAL, "%s is an address of the list itself", address);
	if (checked && mail_resolve(admin->mail, &found) == MAIL_DONE && found.local && !found.n)
		return admin_say(error, -ENOENT, "no such user: %s", address);
	return 0;
}

int admin_list_rows_parse(const struct admin *admin, const struct list *list, json_t *addresses, bool checked,
			  struct keel_buffer *rows, struct keel_buffer *error)
{
	struct list_row row, *all;
	json_t *value;
	size_t i, n, kept = 0;

	json_array_foreach(addresses, i, value) {
		const char *address = json_is_string(value) ? json_string_value(value) : "a member of \"addresses\"";
		int ret;

		if (list_row_init(&row, list, address))
			return admin_say(error, -EINVAL, "%s is not a plain address (name@domain)", address);
		ret = row_check(admin, list, address, checked, error);
		row.person.since = (uint64_t)time(NULL);
		if (ret || keel_buffer_append(rows, &row, sizeof(row)))
			return ret ? ret : rows->failed;
	}
	all = list_rows_get(rows, &n);
	if (n)
		qsort(all, n, sizeof(row), row_compare_id);
	for (i = 0; i < n; i++)
		if (!kept || row_compare_id(&all[kept - 1], &all[i]))
			all[kept++] = all[i];
	rows->len = kept * sizeof(row);
	return 0;
}

static int role_take(json_t *request, enum list_role *role, struct keel_buffer *error)
{
	const char *name = json_string_value(json_object_get(request, "role"));

	for (*role = LIST_MEMBER; *role < LIST_PENDING; ++*role)
		if (!name || !strcasecmp(name, list_role_names[*role]))
			return 0;
	*role = LIST_MEMBER;
	return admin_say(error, -EINVAL, "role: \"%s\" is not one of member, owner, moderator, poster", name);
}

/* An import leaves suspended members as they are: its file is older than their bounces. */
static int roster_plan(struct roster_edit *edit, const struct keel_buffer *stored, struct list_change *change,
		       struct keel_buffer *error)
{
	const size_t max = edit->role == LIST_MEMBER ? LIST_MEMBERS_MAX : LIST_STAFF_MAX;
	size_t n, n_old;
	struct list_row *rows = list_rows_get(&edit->given, &n);
	const struct list_row *old = list_rows_get(stored, &n_old);

	edit->changed = edit->resumed = 0;
	for (size_t i = 0; i < n; i++) {
		const struct list_row *found = n_old ? bsearch(&rows[i], old, n_old, sizeof(*old), row_compare_id)
						     : NULL;
		const bool resumes = found && edit->action == ACTION_ADD && list_person_is_suspended(&found->person);

		rows[i].lsn = found ? found->lsn : 0;
		if (edit->action == ACTION_REMOVE && !found)
			return admin_say(error, -ENOENT, "%s has no %s %s", edit->state.list.address,
					 list_role_names[edit->role], rows[i].person.address);
		if (edit->action == ACTION_REMOVE)
			list_change_remove_row(change, edit->role, found);
		else if (!found || resumes)
			list_change_put_row(change, edit->role, &rows[i], 0);
		edit->changed += !found || edit->action == ACTION_REMOVE;
		edit->resumed += resumes;
	}
	if (edit->action != ACTION_REMOVE && edit->changed && n_old + edit->changed > max)
		return admin_say(error, -E2BIG, "%s would have %zu %ss; the limit is %zu", edit->state.list.address,
				 n_old + edit->changed, list_role_names[edit->role], max);
	return 0;
}

static int roster_try(struct roster_edit *edit, struct keel_buffer *error)
{
	KEEL_CLEANUP(list_change_free) struct list_change change = { 0 };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer stored = { 0 };
	int ret = list_rows_read(&edit->state, edit->role, &stored);

	if (!ret)
		ret = roster_plan(edit, &stored, &change, error);
	return ret ? ret : list_change_commit(&change, edit->state.mail, &edit->state.account);
}

static int roster_change(const struct admin *admin, json_t *request, enum action action, json_t **result,
			 struct keel_buffer *error)
{
	struct roster_edit edit = { .action = action };
	json_t *addresses = json_object_get(request, "addresses");
	int ret = admin_list_load(admin, request, &edit.state, error);
	size_t n;

	if (!ret)
		ret = role_take(request, &edit.role, error);
	if (!ret && !json_is_array(addresses))
		ret = admin_say(error, -EINVAL, "\"addresses\" is missing");
	if (!ret)
		ret = admin_list_rows_parse(admin, &edit.state.list, addresses, action == ACTION_ADD, &edit.given,
					    error);
	for (unsigned tries = 0; tries < LIST_TRIES && (tries ? list_is_conflict(ret) : !ret); tries++)
		ret = roster_try(&edit, error);
	list_rows_get(&edit.given, &n);
	keel_buffer_free(&edit.given);
	if (ret)
		return error->len ? ret : admin_change_failed(admin, ret, "not stored", error);
	if (action == ACTION_REMOVE)
		*result = json_pack("{s:I}", "removed", (json_int_t)edit.changed);
	else
		*result = json_pack("{s:I, s:I, s:I}", "added", (json_int_t)edit.changed, "resumed",
				    (json_int_t)edit.resumed, "unchanged",
				    (json_int_t)(n - edit.changed - edit.resumed));
	return 0;
}

ADMIN_RUN(admin_list_members_add)
{
	return roster_change(admin, request, ACTION_ADD, result, error);
}

ADMIN_RUN(admin_list_members_import)
{
	return roster_change(admin, request, ACTION_IMPORT, result, error);
}

ADMIN_RUN(admin_list_members_remove)
{
	return roster_change(admin, request, ACTION_REMOVE, result, error);
}

int admin_list_people(const struct list_state *state, enum list_role role, json_t **out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer buffer = { 0 };
	const int ret = list_rows_read(state, role, &buffer);
	size_t n;
	struct list_row *rows = list_rows_get(&buffer, &n);

	if (ret)
		return ret;
	if (n)
		qsort(rows, n, sizeof(*rows), row_compare_address);
	*out = json_array();
	for (size_t i = 0; i < n; i++) {
		const struct list_person *person = &rows[i].person;

		json_array_append_new(*out, json_pack("{s:s, s:I, s:i, s:b}", "address", person->address, "since",
						      (json_int_t)person->since, "bounce_days", person->bounces,
						      "suspended", list_person_is_suspended(person)));
	}
	return 0;
}

static bool page_selects(const struct listing_page *page, const char *address)
{
	char canonical[ADDRESS_MAX];

	if (page->after && strcasecmp(address, page->after) <= 0)
		return false;
	if (address_parse(address, true, canonical))
		return prefix_matches(&page->prefix, address);
	return prefix_matches(&page->prefix, canonical);
}

/* The store orders a list's people by a keyed hash, so each page reads them all: at most LIST_MEMBERS_MAX. */
static int people_page(const json_t *people, const struct listing_page *page, json_t **result)
{
	json_auto_t *rows = json_array();
	const char *last = NULL, *next = NULL;

	for (size_t i = 0; !next && i < json_array_size(people); i++) {
		json_t *person = json_array_get(people, i);
		const char *address = json_string_value(json_object_get(person, "address"));

		if (!page_selects(page, address))
			continue;
		if (page->limit && json_array_size(rows) == page->limit)
			next = last;
		else if (json_array_append(rows, person))
			return -ENOMEM;
		last = address;
	}
	*result = json_pack("{s:O, s:s*}", "members", rows, "next", next);
	return *result ? 0 : -ENOMEM;
}

ADMIN_RUN(admin_list_members_list)
{
	json_auto_t *people = NULL;
	struct listing_page page;
	struct list_state state;
	enum list_role role;
	int ret = admin_list_load(admin, request, &state, error);

	if (!ret)
		ret = role_take(request, &role, error);
	if (!ret)
		ret = listing_page_parse(&page, request, false, error);
	if (ret)
		return ret;
	ret = admin_list_people(&state, role, &people);
	if (ret)
		return admin_say(error, ret, "list %s: %s", state.list.address, strerror(-ret));
	return people_page(people, &page, result);
}
