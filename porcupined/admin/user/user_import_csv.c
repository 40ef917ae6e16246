// SPDX-License-Identifier: GPL-2.0-or-later
/* Each row becomes a request of user.add, and meets all of its rules. Every row is checked before the first runs. */
#include "porcupined/admin/user/user_import_csv.h"

#include <errno.h>
#include <strings.h>

#include "porcupined/account/password.h"
#include "porcupined/admin/change_log.h"
#include "porcupined/admin/guard.h"
#include "porcupined/admin/person/person.h"
#include "porcupined/admin/role/role.h"
#include "porcupined/admin/user/account_sheet.h"
#include "porcupined/admin/user/user.h"
#include "porcupined/mail/value/directory_id.h"
#include "porcupined/node/command/password_quality.h"
#include "tools/lib/keel/base64.h"
#include "tools/lib/keel/cleanup.h"

#define NOTES_MAX 500

struct import {
	const struct admin *admin;
	json_t *request, *rows, *notes;
	json_t *lines;   /* of each address */
	json_t *domains; /* that have changed */
	json_int_t created, named, skipped, without_login;
};

static void import_exit(struct import *import)
{
	json_decref(import->rows);
	json_decref(import->notes);
	json_decref(import->lines);
	json_decref(import->domains);
}

static const char *member_text(const json_t *row, const char *key)
{
	return json_string_value(json_object_get(row, key)) ?: "";
}

static void note_add(struct import *import, const json_t *row, const char *text)
{
	const size_t n = json_array_size(import->notes);

	if (n == NOTES_MAX)
		json_array_append_new(import->notes, json_string("further notes were omitted"));
	else if (n < NOTES_MAX)
		json_array_append_new(import->notes,
				      json_sprintf("line %lld: %s", json_integer_value(json_object_get(row, "line")),
						   text));
}

/* ---- checks ---- */

static int request_authorize(const struct admin *admin, const char *name, json_t *request, struct keel_buffer *error)
{
	const struct admin_verb *verb = admin_find(name);
	int ret;

	if (!admin->principal)
		return 0;
	ret = access_check(verb, admin->principal, request, error);
	if (!ret)
		ret = role_protect(admin, verb, request, admin->site_account, error);
	return ret ? ret : guard_request(admin, verb, request, error);
}

static bool domain_is_wanted(const json_t *domains, const char *domain)
{
	for (size_t i = 0; i < json_array_size(domains); i++)
		if (!strcasecmp(json_string_value(json_array_get(domains, i)) ?: "", domain))
			return true;
	return !domains;
}

/* An account that exists keeps its password and quota. It only gets the name, if it has none. */
static int existing_check(struct import *import, json_t *row, const struct store_account *account)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const char *given = member_text(json_object_get(row, "request"), "name");
	json_auto_t *request = json_pack("{s:s, s:s}", "address", account->address, "name", given);
	struct display_name name;
	const int ret = person_name_read(import->admin->mail, (struct mail_call){ 0 }, account, &name);
	bool gets_name = *given && !*name.shown && !directory_account_id(account);

	if (gets_name)
		gets_name = !request_authorize(import->admin, "user.name.set", request, &text);
	keel_buffer_clear(&text);
	keel_buffer_printf(&text, "%s exists, and %s", account->address,
			   gets_name ? "only gets its name" : "stays unchanged");
	note_add(import, row, keel_buffer_text(&text) ?: "");
	import->skipped++;
	import->named += gets_name;
	if (gets_name)
		json_object_set(row, "naming", request);
	json_object_del(row, "request");
	return ret;
}

/* A cell may hold any remark instead of a password, so the rule applies to porcupinectl too. */
static int password_check(struct import *import, const json_t *row, const char *address, struct keel_buffer *error)
{
	const char *password = member_text(json_object_get(row, "request"), "password");
	const char *cause = *password ? password_quality_check(password, address) : NULL;

	if (cause && import->admin->strict_requests)
		return admin_say(error, -EINVAL, "%s", cause);
	if (cause)
		note_add(import, row, "the password is weak: change it");
	return 0;
}

static bool row_is_suspended(const json_t *row)
{
	return json_is_true(json_object_get(row, "suspended"));
}

static int row_check(struct import *import, json_t *row, struct keel_buffer *error)
{
	const struct admin *admin = import->admin;
	json_t *request = json_object_get(row, "request");
	char address[STORE_ADDRESS_MAX];
	struct store_account account;
	struct display_name name;
	int ret = admin_address(request, address, error);

	if (!ret)
		ret = person_name_parse(member_text(request, "name"), &name, error);
	if (ret)
		return ret;
	/* First, so that a limited role learns nothing about another domain's addresses. */
	if (!domain_is_wanted(json_object_get(import->request, "domains"), query_name_domain(address)))
		return admin_say(error, -EACCES, "%s is not within the permitted domains", address);
	if (json_object_get(import->lines, address))
		return admin_say(error, -EINVAL, "%s is also on line %lld", address,
				 json_integer_value(json_object_get(import->lines, address)));
	json_object_set(import->lines, address, json_object_get(row, "line"));
	if (strlen(member_text(request, "password")) >= PASSWORD_MAX)
		return admin_say(error, -EINVAL, "the password is longer than %d bytes", PASSWORD_MAX - 1);
	if (!admin_account_find(admin->mail, address, &account) && !(account.flags & STORE_ACCOUNT_LIST))
		return existing_check(import, row, &account);
	ret = request_authorize(admin, "user.add", request, error);
	if (!ret)
		ret = password_check(import, row, address, error);
	if (row_is_suspended(row))
		note_add(import, row, "the account starts suspended");
	import->without_login += json_object_get(request, "no_login") != NULL;
	return ret ? ret : admin_address_check_free(admin, address, false, error);
}

/* ---- changes ---- */

static int row_run(struct import *import, json_t *row, struct keel_buffer *error)
{
	const struct admin *admin = import->admin;
	json_t *creation = json_object_get(row, "request"), *naming = json_object_get(row, "naming"), *warning;
	const uint32_t flags = row_is_suspended(row) ? STORE_ACCOUNT_SUSPENDED | STORE_ACCOUNT_DISABLED : 0;
	json_auto_t *answer = NULL;
	struct store_account account;
	int ret;
	size_t i;

	if (!creation && !naming)
		return 0;
	if (creation)
		ret = user_create(admin, creation, flags, &answer, error);
	else
		ret = admin_user_name_set(admin, naming, &answer, error);
	if (ret)
		return ret;
	import->created += creation != NULL;
	json_array_foreach(json_object_get(answer, "warnings"), i, warning)
		note_add(import, row, member_text(warning, "text"));
	json_object_set_new(import->domains, query_name_domain(member_text(answer, "address")), json_true());
	if (admin->history_seconds && !admin_account_find(admin->mail, member_text(answer, "address"), &account))
		change_log_note(admin, &account, NULL, creation ? "user.add" : "user.name.set", NULL);
	return 0;
}

static int rows_each(struct import *import, int (*each)(struct import *, json_t *, struct keel_buffer *),
		     struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
	const struct admin *admin = import->admin;
	json_t *row;
	size_t i;

	json_array_foreach(import->rows, i, row) {
		const bool is_cancelled = admin->progress &&
					  admin->progress(i, json_array_size(import->rows), admin->arg);
		const int ret = is_cancelled ? -ECANCELED : each(import, row, &cause);

		/* The password rule's sentences have a full stop. */
		cause.len -= cause.len && cause.data[cause.len - 1] == '.';
		if (ret)
			return admin_say(error, ret, "line %lld: %s", json_integer_value(json_object_get(row, "line")),
					 cause.len ? keel_buffer_text(&cause) : strerror(-ret));
	}
	return 0;
}

int user_import_sheet(const struct admin *admin, const struct keel_buffer *file, json_t *request, json_t **result,
		      struct keel_buffer *error)
{
	KEEL_CLEANUP(import_exit)
	struct import import = { admin, request, json_array(), json_array(), json_object(), json_object() };
	const bool dry_run = json_is_true(json_object_get(request, "dry_run"));
	int ret = account_sheet_parse(file->data, file->len, json_string_value(json_object_get(request, "domain")),
				      import.rows, import.notes, error);

	if (ret == -ENOMSG)
		return ret;
	if (!ret)
		ret = rows_each(&import, row_check, error);
	if (!ret && !dry_run)
		ret = rows_each(&import, row_run, error);
	for (void *at = json_object_iter(import.domains); at; at = json_object_iter_next(import.domains, at))
		change_log_note(admin, NULL, json_object_iter_key(at), "user.import_csv", NULL);
	if (ret && (import.created || ret == -ETIMEDOUT))
		return admin_say(error, ret, "; %lld accounts were created before that: repeat the import",
				 import.created);
	if (ret)
		return admin_say(error, ret, "%s; no account was created", error->len ? "" : strerror(-ret));
	if (import.without_login)
		json_array_append_new(
			import.notes,
			json_sprintf("new accounts without a password, which need a reset link to log in: %lld",
				     import.without_login));
	*result = json_pack("{s:I, s:I, s:I, s:b, s:O}", "users",
			    (json_int_t)json_array_size(import.rows) - import.skipped, "skipped", import.skipped,
			    "named", import.named, "dry_run", dry_run, "notes", import.notes);
	return 0;
}

ADMIN_RUN(admin_user_import_csv)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer file = { 0 };
	const json_t *text = json_object_get(request, "text"), *encoded = json_object_get(request, "base64");
	int ret;

	if (json_is_string(text) == json_is_string(encoded))
		return admin_say(error, -EINVAL, "either \"text\" or \"base64\" is required");
	if (json_is_string(text))
		ret = keel_buffer_append(&file, json_string_value(text), json_string_length(text));
	else
		ret = keel_base64_read(json_string_value(encoded), json_string_length(encoded), &file);
	if (ret)
		return admin_say(error, ret, "cannot read the file: %s",
				 ret == -EINVAL ? "it is not in base64" : strerror(-ret));
	ret = user_import_sheet(admin, &file, request, result, error);
	if (ret == -ENOMSG)
		return admin_say(error, -EINVAL,
				 "the file is not CSV with " ACCOUNT_SHEET_HEADING ": save the spreadsheet so");
	return ret;
}
