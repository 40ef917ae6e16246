// SPDX-License-Identifier: GPL-2.0-or-later
/* Shows and lists accounts. */
#include <errno.h>

#include "porcupined/admin/listing.h"
#include "porcupined/admin/person/person.h"
#include "porcupined/mail/person.h"
#include "porcupined/mail/value/account_ref.h"
#include "porcupined/mail/value/directory_id.h"
#include "porcupined/mail/value/kept.h"
#include "porcupined/mail/value/standing.h"
#include "tools/lib/keel/parallel.h"

json_t *admin_account_describe(const struct store_account *account, const struct store_usage *usage)
{
	char id[33], ref[ACCOUNT_REF_SIZE];

	account_ref_format(account, ref);
	admin_id_text(&account->id, id);
	return json_pack("{s:s, s:s, s:s, s:i, s:I, s:I, s:I, s:I, s:b, s:b, s:b, s:b, s:b}", "address",
			 account->address, "ref", ref, "id", id, "bucket", account->bucket, "quota",
			 (json_int_t)account->quota, "messages", (json_int_t)usage->messages, "octets",
			 (json_int_t)usage->octets, "created", (json_int_t)account->created, "login",
			 account_can_log_in(account), "suspended", (account->flags & STORE_ACCOUNT_SUSPENDED) != 0,
			 "own_sending_limit", (account->flags & STORE_ACCOUNT_SENDING_LIMIT) != 0, "directory",
			 directory_account_id(account) != NULL, "left", account_has_left(account->flags));
}

/* Bytes; 0 is unlimited. */
static uint64_t quota_resolve(const struct admin *admin, uint64_t own)
{
	if (own == MAIL_QUOTA_UNLIMITED)
		return 0;
	return own ? own : admin->default_quota;
}

void admin_account_mark_full(const struct admin *admin, json_t *row)
{
	const uint64_t used = (uint64_t)json_integer_value(json_object_get(row, "octets"));
	const uint64_t quota = quota_resolve(admin, (uint64_t)json_integer_value(json_object_get(row, "quota")));

	json_object_set_new(row, "full", json_boolean(quota && used + ADMIN_FULL_MARGIN > quota));
}

ADMIN_RUN(admin_user_show)
{
	char address[STORE_ADDRESS_MAX];
	struct store_account account;
	struct store_usage usage;
	int ret = admin_address(request, address, error);

	if (!ret)
		ret = admin_account(admin, address, &account, error);
	if (ret)
		return ret;
	ret = admin_usage(admin->mail, &account, &usage);
	if (ret)
		return admin_say(error, ret, "%s: %s", address, strerror(-ret));
	*result = admin_account_describe(&account, &usage);
	json_object_set_new(*result, "effective_quota", json_integer((json_int_t)quota_resolve(admin, account.quota)));
	admin_account_mark_full(admin, *result);
	json_object_set_new(*result, "master", json_boolean(account.flags & STORE_ACCOUNT_MASTER));
	if (!*result)
		return -ENOMEM;
	if (!json_is_true(json_object_get(request, "details")))
		return 0;
	/* Another account's forward and a list's staff are not the user's business. */
	if (admin->principal && admin->principal->role == ROLE_USER)
		return admin_say(error, -EACCES, "\"details\" needs the role read-only");
	ret = person_describe(admin, &account, *result);
	return ret ? admin_say(error, ret, "cannot read all about %s: %s", address, strerror(-ret)) : 0;
}

static json_t *removed_describe(const struct store_account *account, const struct store_usage *usage)
{
	struct kept_term term = { 0 };
	const char *address = kept_account_parse(account, &term);
	char ref[ACCOUNT_REF_SIZE];

	account_ref_format(account, ref);
	return json_pack("{s:s, s:s, s:I, s:I, s:I}", "address", address, "ref", ref, "messages",
			 (json_int_t)usage->messages, "octets", (json_int_t)usage->octets, "removed",
			 (json_int_t)term.deleted);
}

struct former_addresses {
	const struct principal *principal;
	const char *present;
	json_t *sorted;
};

/* An address can have both kinds of key, and a key can outlast the account's return to its address. */
static int former_insert(const struct store_property *property, void *arg)
{
	const struct former_addresses *former = arg;
	const char *slash = strchr(property->key, '/');
	const char *address = slash ? slash + 1 : property->key;
	json_t *other;
	size_t i;

	if (!strcmp(address, former->present))
		return 0;
	if (former->principal && !principal_has_domain(former->principal, query_name_domain(address)))
		return 0;
	json_array_foreach(former->sorted, i, other) {
		const int order = strcmp(address, json_string_value(other));

		if (!order)
			return 0;
		if (order < 0)
			break;
	}
	return json_array_insert_new(former->sorted, i, json_string(address)) ? -ENOMEM : 0;
}

struct row_listing {
	const struct admin *admin;
	json_t *rows;
};

/* Runs on several threads, each with another row. */
static int former_describe(void *arg, size_t i)
{
	const struct row_listing *accounts = arg;
	json_t *row = json_array_get(accounts->rows, i);
	struct former_addresses former = { .principal = accounts->admin->principal,
					   .present = json_string_value(json_object_get(row, "address")),
					   .sorted = json_array() };
	struct store_account account = { 0 };
	struct mail_list list = { .kind = MAIL_LIST_KEYS,
				  .account = &account,
				  .key = FORMER_KEY_PREFIX,
				  .each_property = former_insert,
				  .arg = &former };

	if (json_object_set_new(row, "former", former.sorted))
		return -ENOMEM;
	account_ref_parse(json_string_value(json_object_get(row, "ref")), &account);
	return admin_list(accounts->admin->mail, &list);
}

static int formers_describe(const struct admin *admin, json_t *rows, struct keel_buffer *error)
{
	struct row_listing accounts = { admin, rows };
	const int ret = keel_parallel_for("former", KEEL_PARALLEL_THREADS_MAX, json_array_size(rows), former_describe,
					  &accounts);

	return ret ? admin_say(error, ret, "cannot read the former addresses: %s", strerror(-ret)) : 0;
}

/* Runs on several threads, each with another row. */
static int row_add_person(void *arg, size_t i)
{
	const struct row_listing *accounts = arg;
	json_t *row = json_array_get(accounts->rows, i);
	struct store_account account = { 0 };
	char person[ACCOUNT_REF_SIZE];
	int ret;

	account_ref_parse(json_string_value(json_object_get(row, "ref")), &account);
	ret = person_of(accounts->admin->mail, &account, person);
	if (ret)
		return ret;
	return json_object_set_new(row, "person", json_string(person)) ? -ENOMEM : 0;
}

static int rows_add_persons(const struct admin *admin, json_t *rows, struct keel_buffer *error)
{
	struct row_listing accounts = { .admin = admin, .rows = rows };
	const int ret = keel_parallel_for("persons", KEEL_PARALLEL_THREADS_MAX, json_array_size(rows), row_add_person,
					  &accounts);

	return ret ? admin_say(error, ret, "cannot read the accounts' persons: %s", strerror(-ret)) : 0;
}

ADMIN_RUN(admin_user_list)
{
	static const struct listing_type users = { STORE_SET_USERS, "users", admin_account_describe };
	static const struct listing_type removed = { STORE_SET_REMOVED, "removed_users", removed_describe };
	const bool lists_removed = json_is_true(json_object_get(request, "removed"));
	int ret = listing_run(admin, lists_removed ? &removed : &users, request, result, error);
	json_t *row;
	size_t i;

	if (!ret && json_is_true(json_object_get(request, "persons")))
		ret = rows_add_persons(admin, json_object_get(*result, lists_removed ? "removed_users" : "users"),
				       error);
	if (ret)
		return ret;
	json_array_foreach(json_object_get(*result, "users"), i, row)
		admin_account_mark_full(admin, row);
	if (!json_is_true(json_object_get(request, "former")))
		return 0;
	return formers_describe(admin, json_object_get(*result, "users"), error);
}
