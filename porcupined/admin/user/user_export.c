// SPDX-License-Identifier: GPL-2.0-or-later
/* The accounts as a passwd-file, which Dovecot and user import read. */
#include <errno.h>
#include <inttypes.h>
#include <unistd.h>

#include "porcupined/admin/verb.h"
#include "porcupined/mail/value/directory_id.h"
#include "porcupined/mail/value/query.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/files.h"

struct passwd_export {
	struct keel_buffer text, notes;
	json_int_t users;
};

static void export_exit(struct passwd_export *out)
{
	keel_buffer_free(&out->text);
	keel_buffer_free(&out->notes);
}

/* The store omits the scheme of a hash that begins with '$'. */
static const char *hash_scheme(const char *hash)
{
	if (*hash == '{')
		return "";
	if (!strncmp(hash, "$argon2id$", strlen("$argon2id$")))
		return "{ARGON2ID}";
	if (!strncmp(hash, "$argon2i$", strlen("$argon2i$")))
		return "{ARGON2I}";
	return "{CRYPT}";
}

static int account_append(const struct store_account *account, const struct store_usage *usage, void *arg)
{
	const bool has_hash = *account->hash == '$' || *account->hash == '{';
	const bool is_locked = account->flags & (STORE_ACCOUNT_DISABLED | STORE_ACCOUNT_SUSPENDED);
	const char *hash = has_hash ? account->hash : "*", *address = account->address;
	struct passwd_export *out = arg;

	if (*address == '#' || strchr(address, ':')) {
		keel_buffer_printf(&out->notes, "%s: left out, because a passwd-file cannot have this name\n", address);
		return 0;
	}
	if (directory_account_id(account))
		keel_buffer_printf(&out->notes, "%s: no login, because the LDAP directory has its password\n", address);
	if (account->flags & STORE_ACCOUNT_APP_PASSWORDS)
		keel_buffer_printf(&out->notes, "%s: its application passwords are left out\n", address);
	keel_buffer_printf(&out->text, "%s:%s%s::::::", address, hash_scheme(hash), hash);
	if (account->quota)
		keel_buffer_printf(&out->text, "userdb_quota_rule=*:bytes=%" PRIu64,
				   account->quota == MAIL_QUOTA_UNLIMITED ? 0 : account->quota);
	if (is_locked || !has_hash)
		keel_buffer_puts(&out->text, account->quota ? " nologin=y" : "nologin=y");
	out->users++;
	return keel_buffer_putc(&out->text, '\n');
}

static int file_write(const struct admin *admin, const char *path, const struct keel_buffer *text)
{
	KEEL_CLEANUP(keel_files_exit) struct keel_files files = { .root = -1 };
	KEEL_AUTO_CLOSE int fd = -1;
	int ret;

	keel_files_init(&files, path, KEEL_FILES_CREATE, admin->channel ? *admin->channel : -1);
	fd = keel_files_create(&files, "");
	if (fd < 0)
		return fd;
	ret = keel_disk_write(fd, text->data, text->len);
	if (ret)
		return ret;
	return fsync(fd) ? -errno : 0;
}

ADMIN_RUN(admin_user_export)
{
	KEEL_CLEANUP(export_exit) struct passwd_export out = { .notes.limit = ADMIN_FINDINGS_MAX };
	struct store_query query = { .set = STORE_SET_USERS };
	struct mail_list list = {
		.kind = MAIL_LIST_ACCOUNTS, .query = &query, .each_account = account_append, .arg = &out
	};
	char domain[256];
	const char *path;
	int ret = admin_path(request, &path, error);

	if (!ret && json_object_get(request, "domain")) {
		query.domain = domain;
		ret = admin_domain(request, domain, error);
		if (!ret)
			ret = admin_domain_check_local(admin, domain, error);
	}
	if (ret)
		return ret;
	ret = admin_list(admin->mail, &list);
	if (ret)
		return admin_say(error, ret, "cannot list the accounts: %s", strerror(-ret));
	ret = file_write(admin, path, &out.text);
	if (ret)
		return admin_say(error, ret, "cannot write %s: %s", path, strerror(-ret));
	*result = json_pack("{s:s, s:I, s:o}", "path", path, "users", out.users, "notes", admin_findings(&out.notes));
	return 0;
}
