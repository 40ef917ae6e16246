// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/pop3_junk.h"

#include "porcupined/message/use.h"
#include "porcupined/protocol/imap/imap.h"

static bool junk_score(const struct store_mailbox *mailbox, uint64_t *score)
{
	const struct message_use_claim claim = { mailbox->name, mailbox->uses, mailbox->uses_lsn,
						 mailbox->uidnext > 1 };

	return message_use_score(&claim, score) & IMAP_USE_JUNK;
}

int pop3_junk_find(const struct store_mailbox *mailbox, void *arg)
{
	struct store_mailbox *found = arg;
	uint64_t score, best;

	if (junk_score(mailbox, &score) && (!junk_score(found, &best) || score > best))
		*found = *mailbox;
	return 0;
}
