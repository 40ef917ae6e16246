// SPDX-License-Identifier: GPL-2.0-or-later
/* The table of verbs, and what they share. */
#include "porcupined/admin/verb.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "porcupined/admin/link.h"
#include "porcupined/admin/list.h"
#include "porcupined/auth/address.h"
#include "porcupined/mail/share/share.h"
#include "porcupined/store/directory_id.h"
#include "porcupined/store/store.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

pthread_mutex_t admin_lock = PTHREAD_MUTEX_INITIALIZER;

const struct admin_verb admin_verbs[] = {
	{ "user.add", admin_user_add, false, false,
	  "create an account: address; password, hash or neither (no login); quota",
	  "address:account! password:secret hash:secret* quota:integer", ACCESS_DOMAIN },
	{ "user.import", admin_user_import, true, false,
	  "create the accounts of a Dovecot passwd-file: path; optional domain, scheme", "path! domain scheme",
	  ACCESS_LOCAL },
	{ "user.list", admin_user_list, false, false,
	  "list accounts: optional domain; removed lists those that undelete can restore",
	  "domain:domain domains:domains removed:flag prefix after limit:integer", ACCESS_VIEW },
	{ "user.show", admin_user_show, false, false, "show an account with its usage and effective quota: address",
	  "address:account!", ACCESS_VIEW | ACCESS_OWNER },
	{ "user.remove", admin_user_remove, false, false,
	  "remove an account and its mail: address; purge also erases what undelete could restore",
	  "address:account! purge:flag*", ACCESS_DOMAIN | ACCESS_LOCKS },
	{ "undelete", admin_undelete, true, false,
	  "restore deleted mail or a removed account: address; optional since (Unix seconds), mailbox, new_address, dry_run",
	  "address:account! since:integer mailbox new_address:address dry_run:flag",
	  ACCESS_HELP_DESK | ACCESS_OWNER | ACCESS_REVIVES },
	{ "user.rename", admin_user_rename, false, false,
	  "give an account another address, and keep the old one as an alias: address, new_address",
	  "address:account! new_address:address!", ACCESS_DOMAIN },
	{ "user.passwd", admin_user_passwd, false, false,
	  "set a password: address; password, hash or neither (no login)",
	  "address:account! password:secret hash:secret*", ACCESS_HELP_DESK | ACCESS_OWNER | ACCESS_PROOF },
	{ "user.app_password.add", admin_user_app_password_add, false, false,
	  "generate an application password: address; optional name", "address:account! name",
	  ACCESS_HELP_DESK | ACCESS_OWNER },
	{ "user.app_password.list", admin_user_app_password_list, false, false,
	  "list an account's application passwords: address", "address:account!", ACCESS_VIEW | ACCESS_OWNER },
	{ "user.app_password.remove", admin_user_app_password_remove, false, false,
	  "remove an application password and end its sessions: address, name", "address:account! name!",
	  ACCESS_HELP_DESK | ACCESS_OWNER },
	{ "user.vacation.show", admin_user_vacation_show, false, false, "show an account's vacation reply: address",
	  "address:account!", ACCESS_VIEW | ACCESS_OWNER },
	{ "user.vacation.set", admin_user_vacation_set, false, false,
	  "change an account's vacation reply: address; optional enabled, subject, text, start, end (YYYY-MM-DD)",
	  "address:account! enabled:flag subject text:secret start end", ACCESS_HELP_DESK | ACCESS_OWNER },
	{ "user.forward.show", admin_user_forward_show, false, false, "show an account's forwarding: address",
	  "address:account!", ACCESS_VIEW | ACCESS_OWNER },
	{ "user.forward.set", admin_user_forward_set, false, false,
	  "change an account's forwarding: address; optional targets (array; empty = off), keep",
	  "address:account! targets:texts keep:flag", ACCESS_DOMAIN | ACCESS_OWNER },
	{ "user.login.list", admin_user_login_list, false, false, "list an account's recent logins: address",
	  "address:account!", ACCESS_VIEW | ACCESS_OWNER },
	{ "user.totp.show", admin_user_totp_show, false, false,
	  "show whether an account's web logins need a second factor: address", "address:account!",
	  ACCESS_VIEW | ACCESS_OWNER },
	{ "user.totp.remove", admin_user_totp_remove, false, false,
	  "remove an account's second factor and end its web sessions: address", "address:account!", ACCESS_HELP_DESK },
	{ "user.master.add", admin_user_master_add, false, false, "let an account log in as any other: address",
	  "address:account!", ACCESS_SITE },
	{ "user.master.list", admin_user_master_list, false, false, "list the master users", "", ACCESS_VIEW },
	{ "user.master.remove", admin_user_master_remove, false, false,
	  "withdraw that right, and end the sessions that use it: address", "address:account!", ACCESS_SITE },
	{ "user.suspend", admin_user_suspend, false, false,
	  "end an account's sessions, refuse its logins and hold its queued mail: address", "address:account!",
	  ACCESS_HELP_DESK | ACCESS_LOCKS },
	{ "user.resume", admin_user_resume, false, false, "end an account's suspension: address", "address:account!",
	  ACCESS_HELP_DESK },
	{ "user.limit", admin_user_limit, false, false,
	  "show or set an account's sending limit: address; per_hour, per_day (0 = unlimited, null = default)",
	  "address:account! per_hour:json per_day:json", ACCESS_SITE | ACCESS_SHOWS },
	{ "user.grant", admin_user_grant, false, false,
	  "show or add the sender addresses that an account may use besides its own: address; from (array)",
	  "address:account! from:addresses", ACCESS_DOMAIN | ACCESS_SHOWS },
	{ "user.revoke", admin_user_revoke, false, false, "remove granted sender addresses: address, from (array)",
	  "address:account! from:texts!", ACCESS_DOMAIN },
	{ "quota.set", admin_quota_set, false, false,
	  "set an account's quota: address, quota in bytes (0 = default, 2^63 - 1 = unlimited)",
	  "address:account! quota:integer!", ACCESS_DOMAIN },
	{ "domain.add", admin_domain_add, false, true, "add a local domain and its postmaster account: domain",
	  "domain:domain!", ACCESS_SITE },
	{ "domain.dkim", admin_domain_dkim, true, true,
	  "manage DKIM keys: domain; optional rotate, ed25519, force, status, activate, retire (a selector), or key (PEM) with selector",
	  "domain:domain! status:flag? rotate:flag ed25519:flag force:flag activate:flag retire key:secret selector",
	  ACCESS_DOMAIN },
	{ "domain.list", admin_domain_list, false, false, "list local domains",
	  "domains:domains prefix after limit:integer", ACCESS_VIEW },
	{ "domain.remove", admin_domain_remove, false, true,
	  "remove a local domain: domain; force also removes its accounts, aliases and mail",
	  "domain:domain! force:flag", ACCESS_SITE },
	{ "alias.add", admin_alias_add, false, false, "create an alias: address, targets, force",
	  "address:account! targets:texts! force:flag", ACCESS_DOMAIN },
	{ "alias.import", admin_alias_import, false, false,
	  "create all aliases or none: aliases (each with line, address, targets), domain, force",
	  "aliases:json! domain force:flag", ACCESS_SITE },
	{ "alias.list", admin_alias_list, false, false, "list aliases: optional domain",
	  "domain:domain domains:domains prefix after limit:integer", ACCESS_VIEW },
	{ "alias.remove", admin_alias_remove, false, false, "remove an alias: address", "address:account!",
	  ACCESS_DOMAIN },
	{ "share.add", admin_share_add, false, false,
	  "share a whole account with a user or group: address, user; optional read_only, send_as",
	  "address:account! user:address! read_only:flag send_as:flag", ACCESS_DOMAIN },
	{ "share.list", admin_share_list, false, false,
	  "list the shares that an account gives and receives: address; optional user", "address:account! user:address",
	  ACCESS_VIEW },
	{ "share.remove", admin_share_remove, false, false,
	  "remove an account's shares with a user or group: address, user", "address:account! user!", ACCESS_DOMAIN },
	{ "list.create", admin_list_create, false, false,
	  "create a mailing list: address; optional owners, description, post, subscribe, from, rate",
	  "address:account! owners:texts description post subscribe from rate:json", ACCESS_DOMAIN },
	{ "list.set", admin_list_set, false, false,
	  "change a list's options: address; description, post, subscribe, from, rate",
	  "address:account! description post subscribe from rate:json", ACCESS_DOMAIN },
	{ "list.show", admin_list_show, false, false, "show a list's options, staff and counts: address",
	  "address:account!", ACCESS_VIEW },
	{ "list.list", admin_list_list, false, false, "list mailing lists: optional domain",
	  "domain:domain domains:domains prefix after limit:integer", ACCESS_VIEW },
	{ "list.remove", admin_list_remove, false, false, "remove a mailing list: address", "address:account!",
	  ACCESS_DOMAIN },
	{ "list.members.add", admin_list_members_add, false, false,
	  "add or resume members: address, addresses; optional role", "address:account! addresses:texts! role",
	  ACCESS_DOMAIN },
	{ "list.members.import", admin_list_members_import, false, false,
	  "add the missing members: address, addresses; optional role", "address:account! addresses:texts! role",
	  ACCESS_DOMAIN },
	{ "list.members.list", admin_list_members_list, false, false, "list members: address; optional role",
	  "address:account! role prefix after limit:integer", ACCESS_VIEW },
	{ "list.members.remove", admin_list_members_remove, false, false,
	  "remove members: address, addresses; optional role", "address:account! addresses:texts! role",
	  ACCESS_DOMAIN },
	{ "list.held.list", admin_list_held_list, false, false,
	  "list held messages: address; id shows one with its text", "address:account! id",
	  ACCESS_HELP_DESK | ACCESS_READS },
	{ "list.approve", admin_list_approve, false, false, "approve held messages: address, ids",
	  "address:account! ids:texts!", ACCESS_HELP_DESK },
	{ "list.reject", admin_list_reject, false, false, "reject held messages: address, ids",
	  "address:account! ids:texts!", ACCESS_HELP_DESK },
	{ "sieve.put", admin_script_put, false, false, "check and store a script: address, name, script, activate",
	  "address:account! name! script:secret! activate:flag", ACCESS_DOMAIN },
	{ "sieve.get", admin_script_get, false, false, "show a script: address, name (default: the active one)",
	  "address:account! name", ACCESS_HELP_DESK | ACCESS_READS },
	{ "sieve.list", admin_script_list, false, false, "list an account's scripts: address", "address:account!",
	  ACCESS_VIEW | ACCESS_OWNER },
	{ "sieve.activate", admin_script_activate, false, false, "make a script the active one: address, name",
	  "address:account! name!", ACCESS_HELP_DESK },
	{ "sieve.deactivate", admin_script_deactivate, false, false, "leave no script active: address",
	  "address:account!", ACCESS_HELP_DESK },
	{ "sieve.remove", admin_script_remove, false, false, "remove a script that is not active: address, name",
	  "address:account! name!", ACCESS_DOMAIN },
	{ "sieve.import", admin_script_import, true, false,
	  "import the scripts of a Dovecot home: address, path, link (the target of .dovecot.sieve)",
	  "address:account! path! link", ACCESS_LOCAL },
	{ "queue.list", admin_queue_list, false, false,
	  "list the outbound queue: optional domain, account, sender; after continues from an answer's next",
	  "entry:integer domain recipient_domain account sender after:json limit:integer", ACCESS_VIEW },
	{ "queue.show", admin_queue_show, false, false, "show a queue entry and its message header: entry",
	  "entry:integer!", ACCESS_HELP_DESK | ACCESS_READS },
	{ "queue.hold", admin_queue_hold, false, false, "hold queued mail: entry, domain, account, sender or all",
	  "entry:integer domain recipient_domain account sender all:flag", ACCESS_SITE },
	{ "queue.retry", admin_queue_retry, false, false,
	  "release and send queued mail now: entry, domain, account, sender or all",
	  "entry:integer domain recipient_domain account sender all:flag", ACCESS_SITE },
	{ "queue.remove", admin_queue_remove, false, false,
	  "delete queued mail without a bounce: entry, domain, account, sender or all",
	  "entry:integer domain recipient_domain account sender all:flag", ACCESS_SITE },
	{ "role.set", admin_role_set, false, false,
	  "give an account a role in the console: address, role; optional domains",
	  "address:account! role! domains:texts", ACCESS_SITE },
	{ "role.list", admin_role_list, false, false, "list the accounts that have a role", "",
	  ACCESS_SITE | ACCESS_READS },
	{ "role.remove", admin_role_remove, false, false, "withdraw an account's role: address", "address:account!",
	  ACCESS_SITE },
	{ "api_token.add", admin_api_token_add, false, false,
	  "generate a token for the HTTP API: name; optional role (default: administrator), domains",
	  "name! role domains:texts", ACCESS_SITE },
	{ "api_token.list", admin_api_token_list, false, false, "list the API tokens", "", ACCESS_SITE | ACCESS_READS },
	{ "api_token.remove", admin_api_token_remove, false, false, "invalidate an API token: name", "name!",
	  ACCESS_SITE },
	{ "api_token.verify", admin_api_token_verify, false, false, "show the name and role of an API token: token",
	  "token:secret!", ACCESS_LOCAL | ACCESS_READS },
	{ "scrub", admin_scrub, true, false, "verify the checksums of all stored data", "", ACCESS_SITE },
	{ "compact", admin_compact, true, false, "reclaim the space of deleted mail: min_dead percent",
	  "min_dead:integer", ACCESS_SITE },
	{ "accept_loss", admin_accept_loss, false, false, "continue without the missing segments from the next start",
	  "", ACCESS_SITE },
	{ "backup", admin_backup, true, false, "create or update a backup of the store: path, verify",
	  "path! verify:flag", ACCESS_LOCAL },
	{ "restore", admin_restore, true, false, "replace the store with a backup at the next start: path, force",
	  "path! force:flag", ACCESS_LOCAL },
	{ "restore.accounts", admin_restore_accounts, true, true,
	  "add what is missing from a backup: path; address with optional mailbox, all, damaged or missing; force",
	  "path! address mailbox all:flag damaged:flag missing:flag force:flag", ACCESS_LOCAL },
	{ "export", admin_export, true, false,
	  "export an account's mail: address, format (maildir or mbox), path, mailbox (default: all; mbox: INBOX)",
	  "address:account! format! path! mailbox", ACCESS_LOCAL },
	{ "import", admin_import, true, false,
	  "import mail into an account: address, format (maildir or mbox), path, mailbox (as for export), add, uidl_format",
	  "address:account! format! path! mailbox add uidl_format", ACCESS_LOCAL },
};
const size_t admin_verbs_n = KEEL_COUNT(admin_verbs);

const struct admin_verb *admin_find(const char *name)
{
	for (size_t i = 0; i < admin_verbs_n; i++)
		if (!strcmp(admin_verbs[i].name, name))
			return &admin_verbs[i];
	return NULL;
}

int admin_say(struct keel_buffer *error, int ret, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	keel_buffer_vprintf(error, format, ap);
	va_end(ap);
	if (ret == -ENODATA)
		keel_buffer_puts(error, ": " ADMIN_INCOMPLETE);
	return ret;
}

int admin_text(json_t *request, const char *name, const char **out, struct keel_buffer *error)
{
	const char *text = json_string_value(json_object_get(request, name));

	if (!text || !*text)
		return admin_say(error, -EINVAL, "\"%s\" is missing", name);
	if (strlen(text) != json_string_length(json_object_get(request, name)))
		return admin_say(error, -EINVAL, "\"%s\" contains a NUL byte", name);
	*out = text;
	return 0;
}

int admin_path(json_t *request, const char **out, struct keel_buffer *error)
{
	const int ret = admin_text(request, "path", out, error);

	return !ret && **out != '/' ? admin_say(error, -EINVAL, "the path must begin with /: %s", *out) : ret;
}

int admin_address(json_t *request, char out[STORE_ADDRESS_MAX], struct keel_buffer *error)
{
	const char *text;
	int ret = admin_text(request, "address", &text, error);

	_Static_assert(ADDRESS_MAX <= STORE_ADDRESS_MAX, "an address fits the store");
	if (ret)
		return ret;
	ret = address_parse(text, false, out);
	if (ret == -ENAMETOOLONG)
		return admin_say(
			error, ret,
			"%s: the limits are 64 bytes for the local part, 63 for a domain label, and 253 in all", text);
	if (ret)
		return admin_say(error, ret, "%s is not an address (name@domain)", text);
	return 0;
}

int admin_account(const struct admin *admin, const char *address, struct store_account *out, struct keel_buffer *error)
{
	const int ret = admin_account_find(admin->mail, address, out);

	if (ret == -ENOENT)
		return admin_say(error, ret, "no such user: %s", address);
	if (!ret && out->flags & STORE_ACCOUNT_LIST)
		return admin_say(error, -ENOENT, "%s is a mailing list, not a user: see porcupinectl list show",
				 address);
	return ret ? admin_say(error, ret, "%s: %s", address, strerror(-ret)) : 0;
}

int admin_account_check_local(const struct admin *admin, const struct store_account *account, const char *part,
			      struct keel_buffer *error)
{
	if (!admin->has_directory || !directory_account_id(account) || account->flags & STORE_ACCOUNT_DEPARTED)
		return 0;
	return admin_say(error, -EPERM, "%s is a user of the directory: change its %s there", account->address, part);
}

int admin_account_find(struct mail *mail, const char *address, struct store_account *out)
{
	struct mail_account request = { .address = address, .account = out };

	mail_account(mail, &request);
	return request.call.error;
}

int admin_resolve(struct mail *mail, const char *address, struct mail_resolve *out)
{
	*out = (struct mail_resolve){ .check_quota = false };
	snprintf(out->address, sizeof(out->address), "%s", address);
	mail_resolve(mail, out);
	return out->call.error;
}

int admin_usage(struct mail *mail, const struct store_account *account, struct store_usage *out)
{
	struct mail_usage request = { .account = account };

	mail_usage(mail, &request);
	*out = request.used;
	return request.call.error;
}

int admin_list(struct mail *mail, struct mail_list *request)
{
	mail_list(mail, request);
	return request->call.error;
}

int admin_submit(struct mail *mail, struct mail_submit *request)
{
	if (request->command == MAIL_DIRECTORY)
		return admin_link_submit(mail, request);
	mail_submit(mail, request);
	return request->call.error;
}

int admin_property_edit(struct mail *mail, const struct store_account *account, const struct store_property_edit *edit)
{
	struct mail_submit update = {
		.command = MAIL_UPDATE, .account = account, .properties = edit, .n_properties = 1
	};

	return admin_submit(mail, &update);
}

struct mail_edit admin_edit(enum mail_edit_kind kind, const char *name)
{
	struct mail_edit edit = { .kind = kind };

	snprintf(edit.account.address, sizeof(edit.account.address), "%s", name);
	return edit;
}

int admin_change_failed(const struct admin *admin, int ret, const char *what, struct keel_buffer *error)
{
	size_t missing;

	if (ret == -ETIMEDOUT)
		return admin_say(error, ret, "the change could not be confirmed: check whether it took effect");
	if (ret == -ESTALE)
		return admin_say(error, ret, "%s: another change came first; try again", what);
	if (!admin->store)
		return admin_say(error, ret, "%s: %s", what, strerror(-ret));
	store_missing_segments(admin->store, &missing);
	return admin_say(error, ret, "%s: %s", what, missing ? ADMIN_INCOMPLETE : store_strerror(admin->store, ret));
}

int admin_commit(const struct admin *admin, struct mail_edit *edits, size_t n, struct keel_buffer *error)
{
	int ret;

	for (size_t i = 0; i < n; i++) {
		edits[i].mailboxes = admin->mailboxes;
		if (edits[i].kind != MAIL_EDIT_ALIAS_REMOVE)
			continue;
		ret = shares_forget_group(admin->mail, edits[i].account.address);
		if (ret)
			return admin_change_failed(admin, ret, "cannot remove the shares of the alias", error);
	}
	ret = admin_submit(admin->mail,
			   &(struct mail_submit){ .command = MAIL_DIRECTORY, .edits = edits, .n_edits = n });
	return ret ? admin_change_failed(admin, ret, "not stored", error) : 0;
}

bool admin_is_postmaster(const char *canonical)
{
	return !strncmp(canonical, "postmaster@", 11);
}

void admin_id_text(const struct store_id *id, char out[33])
{
	keel_hex_encode(id->octet, sizeof(id->octet), out);
}
