// SPDX-License-Identifier: GPL-2.0-or-later
/* Creates, changes, shows and removes mailing lists. */
#include "porcupined/admin/list/list.h"

#include <errno.h>
#include <stdio.h>
#include <time.h>

#include "porcupined/admin/listing.h"
#include "porcupined/admin/person/reference.h"
#include "porcupined/mail/cluster_clock.h"
#include "porcupined/mail/value/address.h"
#include "porcupined/store/local/srs.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define LIST_QUOTA (UINT64_C(1) << 40) /* held messages have their own bound, and must not make RCPT refuse posts */

int admin_list_load(const struct admin *admin, json_t *request, struct list_state *state, struct keel_buffer *error)
{
	char address[STORE_ADDRESS_MAX];
	int ret = admin_address(request, address, error);

	if (ret)
		return ret;
	ret = list_state_load(state, admin->mail, address);
	if (ret == -ENOENT)
		admin_say(error, ret, "no such list: %s", address);
	else if (ret)
		admin_say(error, ret, "list %s: %s", address, strerror(-ret));
	return ret;
}

static int options_take(json_t *request, struct list *list, struct keel_buffer *error)
{
	for (size_t i = 0; i < LIST_OPTIONS; i++) {
		const json_t *value = json_object_get(request, list_options[i].name);
		const char *text = json_is_integer(value) ? KEEL_N(json_integer_value(value))
							  : json_string_value(value);

		if (value && !text)
			return admin_say(error, -EINVAL, "\"%s\" is not a string", list_options[i].name);
		if (value && list_option_set(list, &list_options[i], text, error))
			return -EINVAL;
	}
	return 0;
}

static void settings_put(struct list_change *change, const struct list_state *state)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

	if (list_settings_encode(&state->list, &text))
		change->texts.failed = text.failed;
	list_change_put(change, &(struct store_property){ LIST_SETTINGS_KEY, text.data, text.len, .lsn = state->lsn });
}

static struct mail_edit stem_edit(enum mail_edit_kind kind, const struct list *list)
{
	struct mail_edit edit = { .kind = kind };

	snprintf(edit.account.address, sizeof(edit.account.address), "%s@%s", list->stem, list->domain);
	return edit;
}

/* A name that leaves no room for a token gets an alias for its command addresses. */
static int stem_put(const struct admin *admin, const struct list *list, struct keel_buffer *error)
{
	const char *const targets[] = { list->address, NULL };
	struct mail_edit edit = stem_edit(MAIL_EDIT_ALIAS, list);

	edit.targets = targets;
	return strcmp(list->stem, list->name) ? admin_commit(admin, &edit, 1, error) : 0;
}

static int list_store(const struct admin *admin, const struct list *list, struct list_change *change,
		      struct keel_buffer *error)
{
	struct mail_edit edit = admin_edit(MAIL_EDIT_ACCOUNT, list->address);
	struct mail_submit submit = { .command = MAIL_DIRECTORY, .edits = &edit, .n_edits = 1 };
	int ret = admin_edit_check_free(admin, &edit, false, error);

	edit.account.flags = STORE_ACCOUNT_LIST | STORE_ACCOUNT_DISABLED;
	edit.account.quota = LIST_QUOTA;
	if (!ret)
		ret = stem_put(admin, list, error);
	if (ret)
		return ret;
	ret = list_change_attach(change, &submit);
	if (!ret)
		ret = admin_submit(admin->mail, &submit);
	return ret ? admin_edit_failed(admin, ret, error) : 0;
}

ADMIN_RUN(admin_list_create)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer owners = { 0 };
	KEEL_CLEANUP(list_change_free) struct list_change change = { 0 };
	struct list_state state = { 0 };
	char address[STORE_ADDRESS_MAX];
	const struct list_row *rows;
	size_t n;
	int ret = admin_address(request, address, error);

	_Static_assert(sizeof(state.list.secret) == SRS_SECRET_SIZE, "the secrets have one form");
	if (ret)
		return ret;
	if (list_init(&state.list, address) || strchr(json_string_value(json_object_get(request, "address")), '+'))
		return admin_say(error, -EINVAL, "%s: a list's name has only ASCII letters, digits, '-', '_' and '.'",
				 json_string_value(json_object_get(request, "address")));
	ret = srs_secret_generate(state.list.secret);
	if (!ret)
		ret = options_take(request, &state.list, error);
	if (!ret)
		ret = admin_list_rows_parse(admin, &state.list, json_object_get(request, "owners"), true, &owners,
					    error);
	rows = list_rows_get(&owners, &n);
	if (ret || n > LIST_STAFF_MAX)
		return ret ? ret : admin_say(error, -E2BIG, "a list has at most %u owners", LIST_STAFF_MAX);
	settings_put(&change, &state);
	for (size_t i = 0; i < n; i++)
		list_change_put_row(&change, LIST_OWNER, &rows[i], 0);
	pthread_mutex_lock(&admin_lock);
	ret = list_store(admin, &state.list, &change, error);
	pthread_mutex_unlock(&admin_lock);
	if (!ret)
		*result = json_pack("{s:s}", "address", address);
	return ret;
}

static void options_describe(const struct list *list, json_t *out)
{
	for (size_t i = 0; i < LIST_OPTIONS; i++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

		list_option_append(list, &list_options[i], &text);
		json_object_set_new(out, list_options[i].name,
				    list_options[i].type == LIST_OPTION_NUMBER ? json_integer(list->rate)
									       : json_string(keel_buffer_text(&text)));
	}
}

ADMIN_RUN(admin_list_set)
{
	json_auto_t *before = json_object(), *after = json_object();
	KEEL_CLEANUP(list_change_free) struct list_change change = { 0 };
	struct list_state state;
	int ret = admin_list_load(admin, request, &state, error);

	if (ret)
		return ret;
	options_describe(&state.list, before);
	ret = options_take(request, &state.list, error);
	if (!ret)
		ret = stem_put(admin, &state.list, error);
	if (ret)
		return ret;
	settings_put(&change, &state);
	ret = list_change_commit(&change, admin->mail, &state.account);
	if (list_is_conflict(ret))
		return admin_say(error, ret, "list %s was changed meanwhile: try again", state.list.address);
	if (ret)
		return admin_change_failed(admin, ret, "not stored", error);
	*result = json_pack("{s:s}", "address", state.list.address);
	options_describe(&state.list, after);
	verb_result_set_changed(*result, !json_equal(before, after));
	return 0;
}

int admin_list_rotate(struct mail *mail, const char *address)
{
	KEEL_CLEANUP(list_change_free) struct list_change change = { 0 };
	struct list_state state;
	int ret = list_state_load(&state, mail, address);

	if (!ret)
		ret = srs_secret_generate(state.list.token_secret);
	if (ret)
		return ret;
	settings_put(&change, &state);
	return list_change_commit(&change, mail, &state.account);
}

static int counts_describe(const struct list_state *state, json_t *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer members = { 0 }, held = { 0 };
	int ret = list_rows_read(state, LIST_MEMBER, &members);
	size_t n, suspended = 0;
	const struct list_row *rows = list_rows_get(&members, &n);

	for (size_t i = 0; i < n; i++)
		suspended += list_person_is_suspended(&rows[i].person);
	if (!ret)
		ret = list_held_list(state, (uint64_t)time(NULL), cluster_clock_read(), &held);
	json_object_set_new(out, "members", json_integer((json_int_t)n));
	json_object_set_new(out, "suspended", json_integer((json_int_t)suspended));
	json_object_set_new(out, "held", json_integer((json_int_t)(held.len / sizeof(struct store_message))));
	return ret;
}

static int staff_describe(const struct list_state *state, enum list_role role, json_t *out)
{
	json_t *people, *person, *addresses;
	const int ret = admin_list_people(state, role, &people);
	char name[16];
	size_t i;

	if (ret)
		return ret;
	addresses = json_array();
	json_array_foreach(people, i, person)
		json_array_append(addresses, json_object_get(person, "address"));
	json_decref(people);
	snprintf(name, sizeof(name), "%ss", list_role_names[role]);
	return json_object_set_new(out, name, addresses) ? -ENOMEM : 0;
}

static int list_describe(const struct list_state *state, json_t **out)
{
	json_t *row =
		json_pack("{s:s, s:I}", "address", state->list.address, "created", (json_int_t)state->account.created);
	int ret;

	options_describe(&state->list, row);
	ret = counts_describe(state, row);
	for (enum list_role role = LIST_OWNER; !ret && role < LIST_PENDING; role++)
		ret = staff_describe(state, role, row);
	if (ret)
		json_decref(row);
	else
		*out = row;
	return ret;
}

ADMIN_RUN(admin_list_show)
{
	struct list_state state;
	int ret = admin_list_load(admin, request, &state, error);

	if (ret)
		return ret;
	ret = list_describe(&state, result);
	return ret ? admin_say(error, ret, "list %s: %s", state.list.address, strerror(-ret)) : 0;
}

static json_t *address_describe(const struct store_account *account, const struct store_usage *usage)
{
	return json_string(account->address);
}

static int lists_describe(struct mail *mail, const json_t *addresses, json_t *rows)
{
	for (size_t i = 0; i < json_array_size(addresses); i++) {
		struct list_state state;
		json_t *row = NULL;
		int ret = list_state_load(&state, mail, json_string_value(json_array_get(addresses, i)));

		if (!ret)
			ret = list_describe(&state, &row);
		if (ret == -ENOENT)
			continue; /* removed since the listing */
		if (ret)
			return ret;
		if (json_array_append_new(rows, row))
			return -ENOMEM;
	}
	return 0;
}

ADMIN_RUN(admin_list_list)
{
	static const struct listing_type lists = { STORE_SET_LISTS, "lists", address_describe };
	json_auto_t *page = NULL, *rows = json_array();
	int ret = listing_run(admin, &lists, request, &page, error);

	if (ret)
		return ret;
	ret = lists_describe(admin->mail, json_object_get(page, lists.key), rows);
	if (ret)
		return admin_say(error, ret, "cannot list: %s", strerror(-ret));
	if (json_object_set(page, lists.key, rows))
		return -ENOMEM;
	*result = json_incref(page);
	return 0;
}

/* Adds the edit if there is such an alias. */
static void alias_remove_add(const struct admin *admin, struct mail_edit edit, struct mail_edit *edits, size_t *n)
{
	struct mail_resolve found;

	admin_resolve(admin->mail, edit.account.address, &found);
	if (found.alias)
		edits[(*n)++] = edit;
}

ADMIN_RUN(admin_list_remove)
{
	struct list_state state;
	struct mail_edit edits[3];
	size_t n = 1, members = 0;
	int ret = admin_list_load(admin, request, &state, error);

	if (ret)
		return ret;
	list_rows_count(&state, LIST_MEMBER, &members);
	edits[0] = (struct mail_edit){ MAIL_EDIT_ACCOUNT_REMOVE, state.account };
	pthread_mutex_lock(&admin_lock);
	alias_remove_add(admin, admin_edit(MAIL_EDIT_ALIAS_REMOVE, state.list.address), edits, &n);
	if (strcmp(state.list.stem, state.list.name) != 0)
		alias_remove_add(admin, stem_edit(MAIL_EDIT_ALIAS_REMOVE, &state.list), edits, &n);
	ret = admin_commit(admin, edits, n, error);
	if (!ret)
		*result = json_pack("{s:s, s:I}", "address", state.list.address, "members", (json_int_t)members);
	if (!ret && references_end_name(admin, state.list.address, *result))
		admin_warn(*result, "aliases and forwards may still name %s", state.list.address);
	pthread_mutex_unlock(&admin_lock);
	return ret;
}
