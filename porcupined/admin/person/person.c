// SPDX-License-Identifier: GPL-2.0-or-later
/* Ends the credentials, rights and filters of an account's user. */
#include "porcupined/admin/person/person.h"

#include <errno.h>
#include <time.h>

#include "porcupined/account/app_password.h"
#include "porcupined/admin/verb.h"
#include "porcupined/mail/alias.h"
#include "porcupined/mail/property.h"
#include "porcupined/mail/reader/reader.h"
#include "porcupined/mail/script/script.h"
#include "porcupined/mail/share/share.h"
#include "porcupined/mail/value/property_kind.h"
#include "porcupined/mail/value/standing.h"
#include "tools/lib/keel/arena.h"
#include "tools/lib/keel/cleanup.h"

#define INHERITED_TIMEOUT_MS 1000 /* a shard that does not answer must not delay a new account in another */

struct removals {
	struct keel_arena arena;
	struct keel_buffer edits; /* struct store_property_edit */
	json_t *names;            /* of the application passwords among them; may be NULL */
};

static void removals_exit(struct removals *removals)
{
	keel_arena_free(&removals->arena);
	keel_buffer_free(&removals->edits);
	json_decref(removals->names);
}

static int removals_add(struct removals *removals, const char *key, uint64_t kept_until)
{
	char *copy = keel_arena_take(&removals->arena, strlen(key) + 1);
	struct store_property_edit edit = { { copy, "", .expires = kept_until }, .remove = !kept_until };

	if (!copy)
		return -ENOMEM;
	strcpy(copy, key);
	return keel_buffer_append(&removals->edits, &edit, sizeof(edit));
}

static int app_password_remove(const struct store_property *property, void *arg)
{
	char key[APP_PASSWORD_FORMER_KEY_SIZE];
	struct removals *removals = arg;
	struct app_password password;

	if (app_password_parse(property->value, property->len, &password) &&
	    removals_add(removals, app_password_former_key(password.digest, key),
			 (uint64_t)time(NULL) + APP_PASSWORD_FORMER_SECONDS))
		return -ENOMEM;
	if (removals->names)
		json_array_append_new(removals->names, json_string(property->key + strlen(APP_PASSWORD_KEY)));
	return removals_add(removals, property->key, 0);
}

static int property_remove(const struct store_property *property, void *removals)
{
	return removals_add(removals, property->key, 0);
}

static int kind_remove(struct mail *mail, const struct store_account *account, const struct property_kind *kind,
		       struct removals *removals)
{
	property_visitor *remove = kind->id == PROPERTY_KIND_APP_PASSWORD ? app_password_remove : property_remove;

	if (!property_kind_is_prefix(kind))
		return removals_add(removals, kind->key, 0);
	return property_list(properties_of(mail, account), kind->key, remove, removals);
}

/*
 * Stores the account as suspended, and removes its credentials up to that class. One command, on the condition that no
 * password has been added since the account was read.
 */
static int logins_end(struct mail *mail, const struct store_account *account, enum property_credential last,
		      struct removals *removals)
{
	struct mail_edit edit = { MAIL_EDIT_ACCOUNT, *account };
	struct mail_submit submit = { .command = MAIL_DIRECTORY, .edits = &edit, .n_edits = 1 };
	int ret = 0;

	for (size_t i = 0; !ret && i < PROPERTY_KIND_COUNT; i++)
		if (property_kinds[i].credential && property_kinds[i].credential <= last)
			ret = kind_remove(mail, account, &property_kinds[i], removals);
	if (ret)
		return ret;
	edit.account.flags &= ~(uint32_t)(STORE_ACCOUNT_APP_PASSWORDS | STORE_ACCOUNT_LEFT);
	edit.account.flags |= STORE_ACCOUNT_SUSPENDED | STORE_ACCOUNT_DISABLED;
	submit.properties = (const void *)removals->edits.data;
	submit.n_properties = removals->edits.len / sizeof(*submit.properties);
	return admin_submit(mail, &submit);
}

static int credentials_end(struct mail *mail, const struct store_account *account, void *arg)
{
	KEEL_CLEANUP(removals_exit) struct removals removals = { .arena = { NULL } };
	struct store_account stripped = *account;

	stripped.flags &= ~(uint32_t)(STORE_ACCOUNT_MASTER | STORE_ACCOUNT_GRANTS | STORE_ACCOUNT_WEB_PASSWORD);
	if (!directory_account_id(account))
		memset(stripped.hash, 0, sizeof(stripped.hash));
	return logins_end(mail, &stripped, PROPERTY_CREDENTIAL_RIGHT, &removals);
}

static int account_change(struct mail *mail, struct store_account *account,
			  int (*change)(struct mail *mail, const struct store_account *account, void *arg), void *arg)
{
	const int ret = mail_account_change(mail, account, change, arg);

	return ret ? ret : mail_account_reload(mail, account);
}

struct securing {
	const char *hash;
	json_t *names;
};

static int account_secure(struct mail *mail, const struct store_account *account, void *arg)
{
	KEEL_CLEANUP(removals_exit) struct removals removals = { .names = json_array() };
	const struct securing *securing = arg;
	struct store_account secured = *account;
	int ret;

	if (securing->hash)
		snprintf(secured.hash, sizeof(secured.hash), "%s", securing->hash);
	ret = logins_end(mail, &secured, PROPERTY_CREDENTIAL_LOGIN, &removals);
	if (!ret)
		json_array_extend(securing->names, removals.names);
	return ret;
}

int person_logins_end(const struct admin *admin, struct store_account *account, const char *hash, json_t *names)
{
	return account_change(admin->mail, account, account_secure, &(struct securing){ hash, names });
}

static int left_store(struct mail *mail, const struct store_account *account, void *is_final)
{
	struct mail_edit edit = { MAIL_EDIT_ACCOUNT, *account };

	/* Another command has resumed the account. */
	if (!(account->flags & STORE_ACCOUNT_SUSPENDED))
		return -EAGAIN;
	edit.account.flags |= STORE_ACCOUNT_LEFT;
	if (*(const bool *)is_final)
		edit.account.flags &= ~(uint32_t)STORE_ACCOUNT_DEPARTED;
	return admin_submit(mail, &(struct mail_submit){ .command = MAIL_DIRECTORY, .edits = &edit, .n_edits = 1 });
}

int person_rights_end(const struct admin *admin, struct store_account *account)
{
	const int ret = account_change(admin->mail, account, credentials_end, NULL);

	return ret ? ret : shares_forget_user(admin->mail, account, &(size_t){ 0 });
}

int person_mark_left(const struct admin *admin, struct store_account *account, bool is_final)
{
	return account_change(admin->mail, account, left_store, &is_final);
}

int person_filters_end(const struct admin *admin, struct store_account *account)
{
	const struct keel_buffer off = { .data = (uint8_t *)"off", .len = sizeof("off") };
	int ret = mail_account_reload(admin->mail, account);

	if (ret || !(account->flags & STORE_ACCOUNT_SCRIPTED))
		return ret;
	ret = script_activate(admin->mail, account, "");
	for (enum preset_kind kind = 0; !ret && kind < PRESET_KINDS; kind++)
		ret = script_preset_put(admin->mail, account, kind, &off);
	return ret ? ret : mail_account_reload(admin->mail, account);
}

bool person_filters_are_dormant(const struct store_account *account)
{
	return account_is_departed(account->flags) && !(account->flags & STORE_ACCOUNT_LEFT);
}

int person_filter_start(const struct admin *admin, struct store_account *account, int (*change)(void *arg), void *arg)
{
	int ret;

	if (!person_filters_are_dormant(account))
		return change(arg);
	ret = person_filters_end(admin, account);
	if (!ret)
		ret = change(arg);
	return ret ? ret : person_mark_left(admin, account, false);
}

void person_warn_suspended(const struct store_account *account, json_t *result)
{
	if (account->flags & STORE_ACCOUNT_SUSPENDED && !account_has_left(account->flags))
		admin_warn(
			result,
			"%s is suspended, so this takes effect only after porcupinectl user resume; for a person who "
			"has gone, use porcupinectl user leave",
			account->address);
}

void person_warn_unread(const struct admin *admin, const struct store_account *account, json_t *result)
{
	struct store_account current = *account;

	if (!account_has_left(account->flags) || mail_account_reload(admin->mail, &current))
		return;
	if (account_has_reader(admin->mail, person_forward_domains(admin), &current) == 0)
		admin_warn(result, "new mail for %s reaches no reader: forward it to an heir, or share the account",
			   account->address);
}

int person_memberships_end(struct references *references, const struct store_account *account)
{
	const int ret = references_add(references, account->address, REFERENCE_ENDED, NULL);

	references->spares_addresses = true;
	return ret ? ret : references_apply(references);
}

int person_redirect_end(struct mail *mail, const struct store_account *account)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer targets = { 0 };
	struct mail_edit edit = admin_edit(MAIL_EDIT_ALIAS_REMOVE, account->address);
	const int ret = alias_read(mail, account->address, &targets);

	if (ret)
		return ret == -ENOENT ? 0 : ret;
	return admin_submit(mail, &(struct mail_submit){ .command = MAIL_DIRECTORY, .edits = &edit, .n_edits = 1 });
}

int person_strip(const struct admin *admin, struct store_account *account)
{
	KEEL_CLEANUP(references_exit) struct references references = { admin };
	int ret = person_rights_end(admin, account);

	if (!ret)
		ret = references_end_tokens(&references, account, 1);
	if (!ret)
		ret = person_filters_end(admin, account);
	if (!ret)
		ret = shares_forget_owner(admin->mail, account);
	if (!ret)
		ret = person_redirect_end(admin->mail, account);
	if (!ret)
		ret = addresses_release(admin->mail, account, 1);
	if (!ret)
		ret = references_add(&references, account->address, REFERENCE_ENDED, NULL);
	if (!ret)
		ret = references_apply(&references);
	references_log(&references, "a reference has ended, because its account changes hands");
	return ret;
}

/* Returns NULL if they are not known. */
static json_t *address_references(const struct admin *admin, const char *address)
{
	KEEL_CLEANUP(references_exit) struct references references = { admin };

	references.listing = (struct mail_call){ .synced = true, .timeout_ms = INHERITED_TIMEOUT_MS };
	if (references_add(&references, address, REFERENCE_LISTED, NULL) || references_find(&references))
		return NULL;
	return references_publish(&references);
}

void person_warn_inherited(const struct admin *admin, const struct store_account *account, json_t *result)
{
	json_auto_t *rows = address_references(admin, account->address), *given = json_array(),
		    *received = json_array();
	json_t *row;
	size_t i;

	if (!json_array_size(rows))
		return;
	json_object_set(result, "references", rows);
	admin_shares_describe(admin->mail, account, given, received);
	json_array_foreach(received, i, row)
		admin_warn(result, "%s has access to mail of %s, because the group %s already leads to this address%s",
			   account->address, json_string_value(json_object_get(row, "owner")),
			   json_string_value(json_object_get(row, "user")), remedy_see("alias list").text);
	json_array_foreach(rows, i, row)
		admin_warn(result, "%s was named before it existed, by %s (%s)", account->address,
			   json_string_value(json_object_get(row, "holder")),
			   json_string_value(json_object_get(row, "kind")));
}

void person_warn_named(const struct admin *admin, const char *address, json_t *result)
{
	json_auto_t *rows = address_references(admin, address);
	json_t *row;
	size_t i;

	json_array_foreach(rows, i, row)
		admin_warn(result, "%s (%s) still names %s, and will mean its next owner",
			   json_string_value(json_object_get(row, "holder")),
			   json_string_value(json_object_get(row, "kind")), address);
}
