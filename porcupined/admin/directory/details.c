// SPDX-License-Identifier: GPL-2.0-or-later
/* What a synchronization does besides its plan: it stores display names, and reports what new accounts inherit. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/admin/directory/sync.h"
#include "porcupined/admin/person/person.h"
#include "porcupined/admin/verb.h"
#include "porcupined/mail/property.h"
#include "tools/lib/keel/arena.h"
#include "tools/lib/keel/cleanup.h"

#define BATCH_NAMES 5000

static int name_collect(const struct store_property *property, void *names)
{
	return json_object_set_new_nocheck(names, property->key, json_stringn_nocheck(property->value, property->len))
		       ? -ENOMEM
		       : 0;
}

/* Returns the value of the property, or null for an entry without a name or an account. */
static json_t *name_build(const struct plan *plan, const char *id, const char *shown)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
	const char *address = plan_account_address(plan, id);
	struct display_name name;
	char value[sizeof(name)];

	if (!address || !shown || person_name_parse(shown, &name, &cause) || !*name.shown)
		return json_null();
	snprintf(name.address, sizeof(name.address), "%s", address);
	return json_stringn_nocheck(value, display_name_format(&name, value));
}

/* Moves the key from 'stored' to 'names' if its value changes, and else only drops it. */
static int name_compare(const struct plan *plan, const char *key, const char *shown, json_t *stored, json_t *names)
{
	json_auto_t *value = name_build(plan, key + strlen(DISPLAY_NAME_ENTRY_KEY), shown);
	const bool is_same = json_equal(value, json_object_get(stored, key) ?: json_null());

	if (!is_same && json_object_set(names, key, value))
		return -ENOMEM;
	json_object_del(stored, key);
	return 0;
}

/* Leaves in 'names' those to store, and null for those to remove. A leaver's stays while the account does. */
static int names_compare(const struct plan *plan, const struct directory_listing *listing, json_t *stored,
			 json_t *names)
{
	size_t n;
	const struct directory_entry *users = directory_entries_get(&listing->users, &n);
	char key[STORE_PROPERTY_KEY_MAX];
	int ret = 0;

	for (const struct directory_entry *user = users; !ret && user < users + n; user++) {
		if (!user->id)
			continue;
		snprintf(key, sizeof(key), DISPLAY_NAME_ENTRY_KEY "%s", user->id);
		ret = name_compare(plan, key, user->name, stored, names);
	}
	for (void *at = json_object_iter(stored); !ret && at; at = json_object_iter(stored)) {
		snprintf(key, sizeof(key), "%s", json_object_iter_key(at));
		ret = name_compare(plan, key, json_string_value(json_object_iter_value(at)), stored, names);
	}
	return ret;
}

int sync_names_store(const struct sync *sync, const struct plan *plan, const struct directory_listing *listing)
{
	KEEL_CLEANUP(keel_arena_free) struct keel_arena arena = { NULL };
	struct store_property_edit *edits = keel_arena_zeroed(&arena, BATCH_NAMES, sizeof(*edits));
	const struct properties site = properties_of_site(sync->admin->mail);
	json_auto_t *stored = json_object(), *names = json_object();
	int ret = edits ? property_list(site, DISPLAY_NAME_ENTRY_KEY, name_collect, stored) : -ENOMEM;
	size_t n = 0;

	if (!ret)
		ret = names_compare(plan, listing, stored, names);
	for (void *at = json_object_iter(names); !ret && at;) {
		const json_t *name = json_object_iter_value(at);

		edits[n++] = (struct store_property_edit){ { json_object_iter_key(at), json_string_value(name) ?: "",
							     json_string_length(name) },
							   .remove = json_is_null(name) };
		at = json_object_iter_next(names, at);
		if (at && n < BATCH_NAMES)
			continue;
		ret = property_edit(site, edits, n);
		n = 0;
	}
	return ret;
}

int sync_inherited_find(struct sync *sync, const struct plan *plan, bool logs)
{
	KEEL_CLEANUP(references_exit) struct references references = { sync->admin };
	size_t n;
	const struct plan_change *created = plan_changes_get(plan, PLAN_CREATE, &n);
	int ret = 0;

	for (size_t i = 0; !ret && i < n; i++)
		if (!created[i].ends_shares)
			ret = references_add(&references, created[i].address, REFERENCE_LISTED, NULL);
	if (!ret && n)
		ret = references_find(&references);
	if (logs)
		references_log(&references, "a new account was named before it existed");
	json_decref(sync->inherited);
	sync->inherited = references_publish(&references);
	return ret;
}
