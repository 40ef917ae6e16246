// SPDX-License-Identifier: GPL-2.0-or-later
/* The addresses that stand for one person in a calendar. A group's does not, since its members answer separately. */
#include <errno.h>

#include "porcupined/admin/dav/dav.h"
#include "porcupined/mail/alias.h"
#include "porcupined/mail/property.h"
#include "porcupined/mail/share/share.h"
#include "porcupined/mail/value/address.h"
#include "tools/lib/keel/cleanup.h"

/* Sets only the ID and the bucket. */
static int alias_account_find(struct mail *mail, const char *address, struct store_account *out)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	struct mail_resolve resolve = { .targets = &targets };
	const struct mail_target *rows;
	size_t n;

	snprintf(resolve.address, sizeof(resolve.address), "%s", address);
	if (mail_resolve(mail, &resolve) != MAIL_DONE)
		return resolve.call.error == -E2BIG ? -ENOENT : resolve.call.error;
	rows = mail_targets_get(&targets, &n);
	if (n != 1 || rows->kind != MAIL_TARGET_ACCOUNT || rows->flags & MAIL_TARGET_MEMBER)
		return -ENOENT;
	*out = (struct store_account){ .id = rows->account, .bucket = rows->bucket };
	return 0;
}

int dav_address_find(struct mail *mail, const char *address, struct store_account *out)
{
	char canonical[ADDRESS_MAX];
	struct mail_account find = { .address = canonical, .account = out };
	int ret;

	if (address_parse(address, false, canonical))
		return -ENOENT;
	mail_account(mail, &find);
	ret = find.call.error;
	if (ret == -ENOENT) {
		ret = alias_account_find(mail, canonical, out);
		if (!ret)
			ret = mail_account_reload(mail, out);
	}
	return !ret && out->flags & STORE_ACCOUNT_LIST ? -ENOENT : ret;
}

int dav_group_has_user(const struct dav_user *user, const char *address)
{
	char canonical[ADDRESS_MAX];

	if (address_parse(address, false, canonical))
		return 0;
	return share_group_has(user->admin->mail, canonical, user->account);
}

int dav_addresses_list(struct mail *mail, const struct store_account *account, struct keel_buffer *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer names = { 0 };
	int ret = alias_groups_find(mail, account->address, &names);

	keel_buffer_append(out, account->address, strlen(account->address) + 1);
	for (size_t at = 0; !ret && at < names.len; at += strlen((const char *)names.data + at) + 1) {
		const char *name = (const char *)names.data + at;
		struct store_account found;

		if (!strcmp(name, account->address) || !strncmp(name, MAIL_ALIAS_ANY, strlen(MAIL_ALIAS_ANY)))
			continue;
		ret = alias_account_find(mail, name, &found);
		if (!ret && account_is_same(&found, account))
			keel_buffer_append(out, name, strlen(name) + 1);
		if (ret == -ENOENT)
			ret = 0;
	}
	return ret ? ret : out->failed;
}
