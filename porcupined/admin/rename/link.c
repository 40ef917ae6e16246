// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/rename/link.h"

#include <errno.h>

#include "porcupined/admin/verb.h"
#include "porcupined/mail/value/address.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define RELEASE_TRIES 10

static int edit_submit(struct mail *mail, struct mail_edit *edit, bool skips_lease)
{
	struct mail_submit request = {
		.command = MAIL_DIRECTORY, .edits = edit, .n_edits = 1, .skips_lease = skips_lease
	};

	mail_submit(mail, &request);
	return request.call.error;
}

bool admin_link_is_needed(const struct store_account *account, const char *address)
{
	return account->bucket != address_bucket(address);
}

int admin_link_put(struct mail *mail, const struct store_account *account, const char *address, bool is_exclusive)
{
	char ref[ACCOUNT_REF_SIZE];
	const char *const targets[] = { ref, NULL };
	struct mail_edit edit = { .kind = MAIL_EDIT_ALIAS, .targets = targets, .is_exclusive = is_exclusive };

	account_ref_format(account, ref);
	account_link_name(address, edit.account.address);
	return edit_submit(mail, &edit, true);
}

/* Fills removal->account with the link, under its own name. */
static int link_find(struct mail *mail, const char *address, struct mail_edit *removal)
{
	char name[STORE_ADDRESS_MAX];
	int ret;

	account_link_name(address, name);
	*removal = (struct mail_edit){ .kind = MAIL_EDIT_ALIAS_REMOVE };
	ret = admin_account_find(mail, name, &removal->account);
	memcpy(removal->account.address, name, sizeof(name));
	return ret;
}

/* Returns -ESTALE if the account or the link has changed meanwhile. */
static int link_release_try(struct mail *mail, const char *address, const char *ref)
{
	struct mail_edit removal, touch = { .kind = MAIL_EDIT_ACCOUNT };
	char target[ACCOUNT_REF_SIZE];
	int ret = link_find(mail, address, &removal);

	if (ret)
		return ret;
	account_ref_format(&removal.account, target);
	if (strcmp(target, ref) != 0)
		return 0;
	ret = admin_account_find(mail, ref, &touch.account);
	if (ret && ret != -ENOENT)
		return ret;
	if (!ret) {
		if (!strcmp(touch.account.address, address) && admin_link_is_needed(&touch.account, address))
			return 0;
		/* A rename that relies on this link has read the account before it put the link, and must now fail. */
		ret = edit_submit(mail, &touch, true);
		if (ret && ret != -ENOENT)
			return ret;
	}
	return edit_submit(mail, &removal, false);
}

int admin_link_release(struct mail *mail, const char *address, const char *ref)
{
	int ret = -ESTALE;

	for (unsigned i = 0; ret == -ESTALE && i < RELEASE_TRIES; i++)
		ret = link_release_try(mail, address, ref);
	return ret == -ENOENT ? 0 : ret;
}

int admin_link_drop_dangling(struct mail *mail, const char *address)
{
	char ref[ACCOUNT_REF_SIZE];
	struct store_account target;
	struct mail_edit removal;
	int ret = link_find(mail, address, &removal);

	if (ret)
		return ret == -ENOENT ? 0 : ret;
	account_ref_format(&removal.account, ref);
	ret = admin_account_find(mail, ref, &target);
	if (ret != -ENOENT)
		return ret;
	ret = edit_submit(mail, &removal, false);
	return ret ? ret : 1;
}

/* Returns whether it has cleared the address of an account that the request creates, or of an exclusive alias. */
static bool obstacles_drop(struct mail *mail, const struct mail_submit *request)
{
	bool dropped = false;

	for (const struct mail_edit *edit = request->edits; edit < request->edits + request->n_edits; edit++) {
		const bool creates = edit->kind == MAIL_EDIT_ACCOUNT && store_id_is_zero(&edit->account.id);
		const bool is_alias = edit->kind == MAIL_EDIT_ALIAS && !account_link_is_name(edit->account.address);
		int ret;

		if (!creates && !(is_alias && edit->is_exclusive))
			continue;
		ret = admin_link_drop_dangling(mail, edit->account.address);
		if (ret < 0)
			break;
		dropped |= ret;
	}
	return dropped;
}

int admin_link_submit(struct mail *mail, struct mail_submit *request)
{
	mail_submit(mail, request);
	/* A node has died between a removal and that of its link. A command for several shards is left for a repeat. */
	if (request->call.error == -EEXIST && obstacles_drop(mail, request))
		mail_submit(mail, request);
	else if (request->call.error == -ETIMEDOUT && request->n_edits > 1)
		obstacles_drop(mail, request);
	if (request->call.error)
		return request->call.error;
	/* After a failure here, the next account at the address removes the link. */
	for (const struct mail_edit *edit = request->edits; edit < request->edits + request->n_edits; edit++)
		if (edit->kind == MAIL_EDIT_ACCOUNT_REMOVE &&
		    admin_link_is_needed(&edit->account, edit->account.address))
			admin_link_drop_dangling(mail, edit->account.address);
	return 0;
}

static int account_collect_linked(const struct store_account *account, const struct store_usage *usage, void *accounts)
{
	return keel_buffer_append(accounts, account, sizeof(*account));
}

static int link_repair(struct mail *mail, const struct store_account *account)
{
	char ref[ACCOUNT_REF_SIZE];
	struct mail_edit link;
	int ret = link_find(mail, account->address, &link);

	if (!ret && account_is_same(&link.account, account))
		return 0;
	/* An account that a rebuild has rescued is in the bucket of its lost address. */
	if (ret == -ENOENT && !strcmp(strrchr(account->address, '@'), "@recovered.invalid"))
		return 0;
	if (!ret)
		ret = admin_link_drop_dangling(mail, account->address);
	if (ret < 0 && ret != -ENOENT)
		return ret;
	ret = admin_link_put(mail, account, account->address, false);
	if (ret == -EEXIST) {
		keel_log(KEEL_LOG_ERROR, "two accounts have one address; rename the one that logins reach", "address",
			 account->address, NULL);
		return 0;
	}
	if (ret)
		return ret;
	keel_log(KEEL_LOG_NOTICE, "restored the link of a renamed account", "address", account->address, NULL);
	/* The account may have been renamed again since it was listed. */
	account_ref_format(account, ref);
	return admin_link_release(mail, account->address, ref);
}

int admin_links_repair(struct mail *mail)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer accounts = { 0 };
	const struct store_query query = { STORE_SET_LINKED };
	struct mail_list list = {
		.kind = MAIL_LIST_ACCOUNTS, .query = &query, .each_account = account_collect_linked, .arg = &accounts
	};
	int ret = admin_list(mail, &list);

	for (size_t at = 0; !ret && at < accounts.len; at += sizeof(struct store_account))
		ret = link_repair(mail, (const struct store_account *)(const void *)(accounts.data + at));
	return ret;
}
