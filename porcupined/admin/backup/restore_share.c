// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A restored account and its mailboxes have new ids, but shares name the old ones. Owner and user may be restored in
 * either order: the first leaves its successor in the queue's account, and the second connects the two.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "porcupined/admin/backup/restore.h"
#include "porcupined/mail/queue/queue.h"
#include "porcupined/mail/share/share.h"
#include "porcupined/mail/value/account_ref.h"
#include "tools/lib/keel/cleanup.h"

#define SUCCESSOR_KEY RESTORE_KEY_PREFIX "successor/"

struct sharer {
	struct restore *restore;
	struct mail *mail;
	const struct store_saved_account *saved;
	const struct store_account *account;
	struct store_account site;
	struct keel_buffer mailboxes; /* struct store_mailbox, of account */
};

static bool key_begins(const char *key, const char *prefix)
{
	return !strncmp(key, prefix, strlen(prefix));
}

bool restore_key_is_share(const char *key)
{
	return key_begins(key, SHARE_KEY) || key_begins(key, SHARE_INDEX_KEY);
}

/* ---- successors ---- */

static void successor_key_format(const struct store_id *id, char out[STORE_PROPERTY_KEY_MAX])
{
	admin_id_text(id, stpcpy(out, SUCCESSOR_KEY));
}

/* Finds the account that was last restored from the party's, and may be gone again. -ENOENT: none was. */
static int successor_read(const struct sharer *sharer, const struct share_party *party, struct share_party *out)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer value = { 0 };
	struct store_account successor = { 0 };
	char key[STORE_PROPERTY_KEY_MAX];
	int ret;

	successor_key_format(&party->id, key);
	ret = restore_property_read(sharer->restore, &sharer->site, key, &value);
	if (ret)
		return ret;
	if (!keel_buffer_text(&value))
		return -ENOMEM;
	if (!account_ref_parse(keel_buffer_text(&value), &successor))
		return -ENOENT;
	memcpy(successor.address, party->address, sizeof(successor.address));
	*out = share_party_of(&successor);
	return 0;
}

static int successor_record(const struct sharer *sharer)
{
	char key[STORE_PROPERTY_KEY_MAX], ref[ACCOUNT_REF_SIZE];
	const struct store_property_edit edit = { { key, ref, ACCOUNT_REF_SIZE - 1 } };
	struct mail_submit update = {
		.command = MAIL_UPDATE, .account = &sharer->site, .properties = &edit, .n_properties = 1
	};

	successor_key_format(&sharer->saved->account.id, key);
	account_ref_format(sharer->account, ref);
	return admin_submit(sharer->mail, &update);
}

/* Finds the backup's account, or its successor. -ENOENT: neither exists. */
static int party_follow(const struct sharer *sharer, const struct share_party *party, struct store_account *out)
{
	struct share_party successor;
	int ret = share_party_account(sharer->mail, party, out);

	if (ret != -ENOENT)
		return ret;
	ret = successor_read(sharer, party, &successor);
	return ret ? ret : share_party_account(sharer->mail, &successor, out);
}

/* ---- as an owner ---- */

static int mailbox_take(const struct store_mailbox *mailbox, void *mailboxes)
{
	return keel_buffer_append(mailboxes, mailbox, sizeof(*mailbox));
}

/* Replaces the id of a mailbox of the backup with that of its copy. Returns false if it has none. */
static bool mailbox_follow(const struct sharer *sharer, struct store_id *id)
{
	const struct store_mailbox *copies = (const void *)sharer->mailboxes.data;
	const char *name = NULL;

	for (size_t i = 0; i < sharer->saved->n_mailboxes; i++)
		if (!memcmp(&sharer->saved->mailboxes[i].id, id, sizeof(*id)))
			name = sharer->saved->mailboxes[i].name;
	for (size_t i = 0; name && i < sharer->mailboxes.len / sizeof(*copies); i++) {
		if (strcmp(copies[i].name, name) != 0)
			continue;
		*id = copies[i].id;
		return true;
	}
	return false;
}

/* Returns 1, 0 or -errno. The selected aliases return after the accounts. */
static int group_exists(const struct sharer *sharer, const char *address)
{
	struct share_party party;
	int ret = restore_name_check(sharer->restore, address);

	if (ret < 0)
		return ret;
	if (ret == RESTORE_WANTED && !sharer->restore->address)
		return 1;
	ret = share_party_find(sharer->mail, address, &party);
	if (ret)
		return ret == -ENOENT ? 0 : ret;
	return party.group;
}

static int share_restore(const struct sharer *sharer, struct share *share)
{
	struct share_change change = { share->party, .how = STORE_REPLACE, .rights = share->rights };
	struct store_account user;
	int ret;

	if (!share_is_whole(share) && !mailbox_follow(sharer, &share->mailbox))
		return 0;
	change.mailbox = share->mailbox;
	if (share->party.group) {
		ret = group_exists(sharer, share->party.address);
		return ret <= 0 ? ret : share_change(sharer->mail, sharer->account, &change);
	}
	ret = party_follow(sharer, &share->party, &user);
	if (ret == -ENOENT)
		return share_store_dormant(sharer->mail, sharer->account, share);
	if (ret)
		return ret;
	change.party = share_party_of(&user);
	return share_change(sharer->mail, sharer->account, &change);
}

/* ---- as a user ---- */

/* earlier: the account of a previous restore, or NULL. */
static int owner_reconnect(const struct sharer *sharer, const struct share_party *party,
			   const struct share_party *earlier)
{
	const struct share_party original = share_party_of(&sharer->saved->account);
	const struct share_party restored = share_party_of(sharer->account);
	struct store_account owner;
	int ret = party_follow(sharer, party, &owner);

	if (ret)
		return ret == -ENOENT ? 0 : ret;
	ret = shares_pass_on(sharer->mail, &owner, &original, &restored);
	if (!ret && earlier)
		ret = shares_pass_on(sharer->mail, &owner, earlier, &restored);
	return ret;
}

static int sharer_run(struct sharer *sharer)
{
	const struct share_party original = share_party_of(&sharer->saved->account);
	struct mail_list list = { .kind = MAIL_LIST_MAILBOXES,
				  .account = sharer->account,
				  .each_mailbox = mailbox_take,
				  .arg = &sharer->mailboxes };
	struct share_party earlier, owner;
	int ret = successor_read(sharer, &original, &earlier);
	const bool repeated = !ret;
	bool gives = false;

	if (ret && ret != -ENOENT)
		return ret;
	ret = admin_list(sharer->mail, &list);
	for (size_t i = 0; !ret && i < sharer->saved->n_properties; i++) {
		const struct store_property *property = &sharer->saved->properties[i];
		struct share share;

		if (share_parse(property, &share)) {
			gives = true;
			ret = share_restore(sharer, &share);
		} else if (share_index_parse(property, &owner)) {
			ret = owner_reconnect(sharer, &owner, repeated ? &earlier : NULL);
		}
	}
	if (!ret && gives && sharer->restore->address)
		restore_note(sharer->restore,
			     "%s has the backup's shares, also any removed since: see porcupinectl share list",
			     sharer->account->address);
	return ret ? ret : successor_record(sharer);
}

int restore_shares(struct restore *restore, const struct store_saved_account *saved,
		   const struct store_account *account)
{
	struct sharer sharer = { restore, restore->admin->mail, saved, account };
	bool shares = false;
	int ret;

	for (size_t i = 0; i < saved->n_properties; i++)
		shares |= restore_key_is_share(saved->properties[i].key);
	if (!shares)
		return 0;
	ret = admin_account_find(sharer.mail, QUEUE_ADDRESS, &sharer.site);
	if (ret == -ENOENT) {
		restore_note(restore, "%s: its shares are not restored, because no node has run on this store",
			     account->address);
		return 0;
	}
	if (!ret)
		ret = sharer_run(&sharer);
	keel_buffer_free(&sharer.mailboxes);
	return ret;
}
