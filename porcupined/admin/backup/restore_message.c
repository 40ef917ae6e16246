// SPDX-License-Identifier: GPL-2.0-or-later
/* Copies the messages that a mailbox lacks, and replaces its unreadable ones. */
#include <inttypes.h>

#include "porcupined/admin/backup/restore_copier.h"
#include "porcupined/mail/value/collection_name.h"

#define SYSTEM_FLAGS ((1u << STORE_KEYWORD_SHIFT) - 1)

static int message_copy(struct copier *copier, const struct store_saved_message *message, uint32_t uid)
{
	struct store_delivery delivery = restore_delivery(copier->account, message);
	struct store_message *damaged = &copier_match(copier, message)->damaged;
	int ret;

	if (store_body_is_reference(&message->body.id)) {
		damaged->lsn = 0; /* it stays */
		copier->restore->messages_left++;
		restore_note(copier->restore,
			     "%s: %s: the message with UID %" PRIu32
			     " from <%s> is not restored: its body is in a shard that the backup lacks",
			     copier->account->address, mailbox_shown_name(copier->target.name), message->entry.uid,
			     message->return_path);
		return 0;
	}
	delivery.mailbox = &copier->target.id;
	delivery.uid = uid;
	delivery.uidl = message->uidl;
	if (damaged->lsn)
		delivery.flags = (delivery.flags & ~SYSTEM_FLAGS) | (damaged->flags & SYSTEM_FLAGS);
	ret = restore_batch_add(&copier->batch, message, delivery);
	if (ret <= 0)
		return ret;
	damaged->lsn = 0; /* it stays */
	restore_note(copier->restore, "%s: %s: the message with UID %" PRIu32 " is damaged in the backup",
		     copier->account->address, mailbox_shown_name(copier->target.name), message->entry.uid);
	return 0;
}

bool copier_has_message(const struct copier *copier, const struct store_saved_message *message)
{
	const struct restore_match *match = copier_match(copier, message);

	/* If the site has had a message and lacks it now, its user has deleted it. */
	if (copier->damaged_only || (message->is_old && !copier->whole))
		return match->present || !match->damaged.lsn;
	return match->present;
}

/* Follows the commit of their replacements. */
static int damaged_expunge(struct copier *copier, const struct store_saved_message *messages, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		struct store_message *damaged = &copier_match(copier, &messages[i])->damaged;
		struct mail_submit submit = {
			.command = MAIL_EXPUNGE, .account = copier->account, .messages = damaged, .n_messages = 1
		};
		const int ret = damaged->lsn ? restore_submit(copier->restore, &submit) : 0;

		if (ret)
			return ret;
		if (damaged->lsn)
			restore_note(copier->restore, "%s: %s: replaced the unreadable message with UID %" PRIu32,
				     copier->account->address, mailbox_shown_name(copier->target.name), damaged->uid);
	}
	return 0;
}

int copier_messages_copy(struct copier *copier, const struct store_saved_message *messages, size_t n, bool keeps_uids)
{
	int ret = 0;

	for (size_t i = 0; !ret && i < n; i++) {
		if (copier->restore->address)
			copier->restore->done++;
		if (copier_has_message(copier, &messages[i]))
			copier->restore->messages_present += copier_match(copier, &messages[i])->present;
		else
			ret = message_copy(copier, &messages[i], keeps_uids ? messages[i].entry.uid : 0);
	}
	if (!ret)
		ret = restore_batch_flush(&copier->batch);
	if (ret || copier->restore->selection.dry_run)
		return ret;
	return damaged_expunge(copier, messages, n);
}
