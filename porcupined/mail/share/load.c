// SPDX-License-Identifier: GPL-2.0-or-later
/* Reading an owner's shares, and deciding which of them apply to a user. */
#include "porcupined/mail/share/load.h"

#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "porcupined/mail/share/state.h"
#include "porcupined/mail/value/standing.h"
#include "tools/lib/keel/cleanup.h"

/* ---- parties ---- */

static int account_find(struct mail *mail, const char *address, struct store_account *out)
{
	struct mail_account request = { .address = address, .account = out };

	mail_account(mail, &request);
	return share_read_error(&request.call);
}

static int address_resolve(struct mail *mail, const char *address, struct mail_resolve *request)
{
	snprintf(request->address, sizeof(request->address), "%s", address);
	mail_resolve(mail, request);
	return share_read_error(&request->call);
}

int share_party_account(struct mail *mail, const struct share_party *party, struct store_account *out)
{
	char ref[ACCOUNT_REF_SIZE];
	/* First by the last known address, because nodes of a release without renames know no references. */
	const int ret = account_find(mail, party->address, out);

	if (!ret && !memcmp(&out->id, &party->id, sizeof(party->id)))
		return 0;
	share_party_ref(party, ref);
	return account_find(mail, ref, out);
}

static int property_ignore(const struct store_property *property, void *arg)
{
	return 0;
}

/* Finds the only target of the alias, if that is an account that had its address before a rename. Else -ENOENT. */
static int former_owner_find(struct mail *mail, const struct mail_resolve *alias, struct share_party *out)
{
	char key[STORE_PROPERTY_KEY_MAX];
	struct store_account account = { 0 };
	struct mail_list list = {
		.kind = MAIL_LIST_PROPERTY, .account = &account, .key = key, .each_property = property_ignore
	};
	size_t n;
	const struct mail_target *target = mail_targets_get(alias->targets, &n);

	if (n != 1 || target->kind != MAIL_TARGET_ACCOUNT)
		return -ENOENT;
	account.id = target->account;
	account.bucket = target->bucket;
	snprintf(account.address, sizeof(account.address), "%s", alias->targets->texts.data + target->address);
	snprintf(key, sizeof(key), RENAME_FORMER_KEY "%s", alias->address);
	if (mail_list(mail, &list) != MAIL_DONE)
		return share_read_error(&list.call);
	*out = share_party_of(&account);
	return 0;
}

int share_party_find(struct mail *mail, const char *address, struct share_party *out)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	struct mail_resolve alias = { .targets = &targets };
	struct store_account account;
	int ret = account_find(mail, address, &account);

	if (!ret && account.flags & STORE_ACCOUNT_LIST)
		return -ENOENT;
	if (!ret)
		*out = share_party_of(&account);
	if (ret != -ENOENT)
		return ret;
	/* A user who writes "*" means everyone, not the recipients of the domain's catch-all. */
	if (!strncmp(address, MAIL_ALIAS_ANY, strlen(MAIL_ALIAS_ANY)))
		return -ENOENT;
	ret = address_resolve(mail, address, &alias);
	if (ret)
		return ret;
	if (!alias.alias)
		return -ENOENT;
	ret = former_owner_find(mail, &alias, out);
	if (ret != -ENOENT)
		return ret;
	*out = (struct share_party){ .group = true };
	memcpy(out->address, alias.address, sizeof(out->address));
	return 0;
}

/* ---- groups ---- */

struct group {
	char address[STORE_ADDRESS_MAX]; /* first: the key of the tree */
	bool has_user;
};

static int group_compare(const void *a, const void *b)
{
	return strcmp(a, b);
}

int share_group_has(struct mail *mail, const char *address, const struct store_account *user)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	struct mail_resolve request = { .targets = &targets, .member = user->address };
	const int ret = address_resolve(mail, address, &request);
	size_t n;
	const struct mail_target *rows = mail_targets_get(&targets, &n);

	/* Such a group gets no mail either, and must not make the owner's other shares fail for good. */
	if (ret == -E2BIG)
		return 0;
	if (ret)
		return ret;
	/* An account that has taken the address of a former group is not that group. */
	if (!request.alias)
		return 0;
	for (size_t i = 0; i < n; i++)
		if (rows[i].kind == MAIL_TARGET_ACCOUNT &&
		    !memcmp(&rows[i].account, &user->id, sizeof(struct store_id)))
			return 1;
	return 0;
}

int share_groups_has(struct share_groups *groups, const char *address)
{
	struct group **known = tfind(address, &groups->tree, group_compare), *group;
	int ret;

	if (known)
		return (*known)->has_user;
	ret = share_group_has(groups->mail, address, groups->user);
	if (ret < 0)
		return ret;
	group = malloc(sizeof(*group));
	if (!group)
		return -ENOMEM;
	snprintf(group->address, sizeof(group->address), "%s", address);
	group->has_user = ret;
	if (tsearch(group, &groups->tree, group_compare))
		return ret;
	free(group);
	return -ENOMEM;
}

void share_groups_exit(struct share_groups *groups)
{
	tdestroy(groups->tree, free);
}

/* ---- shares ---- */

static int shares_take(const struct store_property *property, void *arg)
{
	struct shares *shares = arg;
	struct share share;

	return share_parse(property, &share) ? keel_buffer_append(&shares->rows, &share, sizeof(share)) : 0;
}

int shares_read(struct mail *mail, const struct store_account *owner, const char *prefix, struct shares *out)
{
	struct mail_list list = {
		.kind = MAIL_LIST_PROPERTIES, .account = owner, .key = prefix, .each_property = shares_take, .arg = out
	};

	keel_buffer_clear(&out->rows);
	if (mail_list(mail, &list) == MAIL_DONE)
		return 0;
	keel_buffer_clear(&out->rows);
	return share_list_error(&list);
}

/* Keeps the shares for which keeps() returns 1, and none if it fails. */
static int shares_select(struct shares *shares, int (*keeps)(struct share *share, void *arg), void *arg)
{
	size_t n, kept = 0;
	struct share *rows = shares_get(shares, &n);

	shares->rows.len = 0;
	for (size_t i = 0; i < n; i++) {
		const int ret = keeps(&rows[i], arg);

		if (ret < 0)
			return ret;
		if (ret)
			rows[kept++] = rows[i];
	}
	shares->rows.len = kept * sizeof(*rows);
	return 0;
}

static int share_applies(struct share *share, void *arg)
{
	struct share_groups *groups = arg;

	if (share->party.group)
		return share_groups_has(groups, share->party.address);
	return !memcmp(&share->party.id, &groups->user->id, sizeof(struct store_id));
}

static int shares_load_below(struct mail *mail, const struct store_account *owner, const char *prefix,
			     const struct store_account *user, struct shares *out)
{
	KEEL_CLEANUP(share_groups_exit) struct share_groups groups = { mail, user };
	const int ret = shares_read(mail, owner, prefix, out);

	return ret ? ret : shares_select(out, share_applies, &groups);
}

static int share_is_personal(struct share *share, void *arg)
{
	return !share->party.group;
}

int shares_load_with_owner(struct mail *mail, struct store_account *owner, const struct store_account *user,
			   struct shares *out)
{
	const struct share_party party = share_party_of(owner);
	struct store_account current;
	int ret = shares_load_below(mail, owner, SHARE_KEY, user, out);

	if (ret || !out->rows.len)
		return ret;
	/* A removed account that can be undeleted still has its properties. */
	ret = share_party_account(mail, &party, &current);
	if (ret) {
		keel_buffer_clear(&out->rows);
		return ret == -ENOENT ? 0 : ret;
	}
	*owner = current;
	/* Other roles change a group's members. A restore can bring back such a share from before the archive. */
	return current.flags & STORE_ACCOUNT_ARCHIVE ? shares_select(out, share_is_personal, NULL) : 0;
}

int shares_load(struct mail *mail, const struct store_account *owner, const struct store_account *user,
		struct shares *out)
{
	struct store_account copy = *owner;

	return shares_load_with_owner(mail, &copy, user, out);
}

int share_rights_load(struct mail *mail, const struct store_account *owner, const struct store_account *user,
		      const struct store_id *mailbox, uint32_t *rights)
{
	KEEL_CLEANUP(shares_free) struct shares shares = { 0 };
	const bool is_own = account_is_same(owner, user);
	const int ret = is_own ? 0 : shares_load(mail, owner, user, &shares);

	*rights = is_own ? SHARE_IMAP_RIGHTS : shares_rights(&shares, mailbox);
	return ret;
}

static int share_refresh(struct share *share, void *mail)
{
	struct store_account account;
	int ret;

	if (share->party.group)
		return 1;
	ret = share_party_account(mail, &share->party, &account);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	share->party = share_party_of(&account);
	return 1;
}

int shares_load_all(struct mail *mail, const struct store_account *owner, struct shares *out)
{
	const int ret = shares_read(mail, owner, SHARE_KEY, out);

	return ret ? ret : shares_select(out, share_refresh, mail);
}

int shares_load_mailbox(struct mail *mail, const struct store_account *owner, const struct store_id *mailbox,
			struct shares *out)
{
	char prefix[STORE_PROPERTY_KEY_MAX];
	int ret;

	share_key_begin(mailbox, prefix);
	ret = shares_read(mail, owner, prefix, out);
	return ret ? ret : shares_select(out, share_refresh, mail);
}

/* ---- sending ---- */

/* Finds the account of that address, or the only target of its alias. Sets only id and bucket of the latter. */
static int sender_owner_find(struct mail *mail, const char *address, struct store_account *out)
{
	KEEL_CLEANUP(mail_targets_free) struct mail_targets targets = { 0 };
	struct mail_resolve request = { .targets = &targets };
	const struct mail_target *target;
	int ret = account_find(mail, address, out);
	size_t n;

	if (ret != -ENOENT)
		return ret;
	ret = address_resolve(mail, address, &request);
	if (ret)
		return ret == -E2BIG ? -ENOENT : ret;
	target = mail_targets_get(&targets, &n);
	if (n != 1 || target->kind != MAIL_TARGET_ACCOUNT)
		return -ENOENT;
	*out = (struct store_account){ .id = target->account, .bucket = target->bucket };
	return 0;
}

int share_may_send_as(struct mail *mail, const struct store_account *user, const char *address)
{
	KEEL_CLEANUP(shares_free) struct shares shares = { 0 };
	char prefix[STORE_PROPERTY_KEY_MAX];
	struct store_account owner;
	int ret = sender_owner_find(mail, address, &owner);

	if (ret)
		return ret == -ENOENT ? 0 : ret;
	share_key_begin(&(struct store_id){ 0 }, prefix);
	ret = shares_load_below(mail, &owner, prefix, user, &shares);
	if (ret)
		return ret;
	return (shares_rights(&shares, NULL) & SHARE_SEND_AS) != 0;
}
