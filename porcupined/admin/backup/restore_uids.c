// SPDX-License-Identifier: GPL-2.0-or-later
/* Keeps the backup's UIDs where it can. A UID never names another message than it did before. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/admin/backup/restore_copier.h"
#include "porcupined/mail/value/collection_name.h"
#include "tools/lib/keel/cleanup.h"

static void uids_note_taken(const struct copier *copier)
{
	if (mailbox_is_collection(copier->target.name))
		return;
	restore_note(copier->restore,
		     "%s: %s: new mail has taken UIDs of the backup, so the mailbox got a new UIDVALIDITY; "
		     "IMAP clients will download it again",
		     copier->account->address, copier->target.name);
}

int copier_uids_adopt(struct copier *copier, const struct store_saved_mailbox *saved, bool *keeps)
{
	const struct store_mailbox *target = &copier->target;
	int ret;

	*keeps = false;
	if (!restore_uids_fit(saved))
		return 0;
	if (target->uidnext != 1) {
		*keeps = target->uidvalidity == saved->uidvalidity && target->uidnext < saved->uidnext + UID_GAP;
		if (target->uidvalidity != saved->uidvalidity)
			uids_note_taken(copier);
		return 0;
	}
	ret = copier_command(copier, MAIL_MAILBOX_ADOPT, saved->uidvalidity);
	*keeps = !ret;
	if (ret == -ENOTEMPTY)
		uids_note_taken(copier);
	return ret == -ENOTEMPTY || ret == -ESTALE ? 0 : ret;
}

/* The mailbox's UIDs that differ from the backup's. */
struct uids_difference {
	bool has_other;   /* a UID names another message there */
	bool has_unsaved; /* a UID names no message there */
};

/* Compares the mailbox's messages below the UID 'end'. */
static int uids_compare(const struct copier *copier, const struct store_saved_mailbox *saved, uint64_t end,
			struct uids_difference *found)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer uidls = { 0 };
	struct mail_list list = {
		.kind = MAIL_LIST_MESSAGES, .account = copier->account, .mailbox = copier->target.id, .uidls = &uidls
	};
	const int ret = admin_list(copier->mail, &list);
	const char *uidl = (const char *)uidls.data;
	size_t k = 0;

	*found = (struct uids_difference){ 0 };
	if (ret)
		return ret;
	for (size_t i = 0; i < list.n && list.messages[i].uid < end; i++, uidl += strlen(uidl) + 1) {
		while (k < saved->n && saved->messages[k].entry.uid < list.messages[i].uid)
			k++;
		if (k == saved->n || saved->messages[k].entry.uid != list.messages[i].uid)
			found->has_unsaved = true;
		else if (strcmp(saved->messages[k].uidl, uidl) != 0)
			found->has_other = true;
	}
	free(list.messages);
	return 0;
}

/* Sets *intact if every message below the UID 'end' is the one that had its UID in the backup. */
static int uids_verify(const struct copier *copier, const struct store_saved_mailbox *saved, uint32_t end, bool *intact)
{
	struct uids_difference found;
	const int ret = uids_compare(copier, saved, end, &found);

	*intact = !found.has_other && !found.has_unsaved;
	return ret;
}

int copier_uids_finish(struct copier *copier, const struct store_saved_mailbox *saved)
{
	const uint32_t next = restore_uids_next(copier->restore, saved);
	bool intact;
	/* The check comes before the raise, which a repeat takes for the end; and after it, for mail in between. */
	int ret = uids_verify(copier, saved, next, &intact);

	if (!ret && intact && saved->first_recent)
		ret = copier_command(copier, MAIL_MAILBOX_RECENT, saved->first_recent);
	if (!ret && intact)
		ret = copier_command(copier, MAIL_MAILBOX_RAISE, next);
	if (!ret && intact)
		ret = uids_verify(copier, saved, next, &intact);
	if (ret || intact)
		return ret;
	uids_note_taken(copier);
	return copier_command(copier, MAIL_MAILBOX_RENEW, 0);
}

int copier_uids_separate(const struct copier *copier, const struct store_saved_mailbox *saved)
{
	struct uids_difference found;
	int ret;

	if (!copier->restore->lost || copier->whole || copier->target.uidvalidity != saved->uidvalidity)
		return 0;
	ret = uids_compare(copier, saved, UINT64_MAX, &found);
	if (ret)
		return ret;
	/* The mailbox may also have yet to give out a UID of the backup. */
	if (!found.has_other && saved->uidnext <= copier->target.uidnext)
		return 0;
	uids_note_taken(copier);
	return copier_command(copier, MAIL_MAILBOX_RENEW, 0);
}
