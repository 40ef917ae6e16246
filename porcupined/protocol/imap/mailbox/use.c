// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/mailbox/use.h"

#include <errno.h>

#include "porcupined/message/use.h"

/* In the order of the bits. */
static const char *const attributes[IMAP_USES] = { "Archive", "Drafts", "Junk", "Sent", "Trash" };

uint32_t imap_use_score(const struct imap_mailbox *mailbox, bool subscribed, uint64_t *score)
{
	return message_use_score(&(struct message_use_claim){ mailbox->name, mailbox->uses, mailbox->uses_order,
							      mailbox->uidnext > 1, subscribed },
				 score);
}

void imap_uses_append(struct keel_buffer *out, uint32_t uses)
{
	for (unsigned use = 0; use < IMAP_USES; use++)
		if (uses >> use & 1) {
			keel_buffer_puts(out, " \\");
			keel_buffer_puts(out, attributes[use]);
		}
}

int imap_uses_take(struct imap_cursor *c, uint32_t *uses)
{
	if (!imap_take(c, '(') || !imap_take_word(c, "USE") || !imap_take(c, ' ') || !imap_take(c, '('))
		return -EINVAL;
	*uses = 0;
	while (!imap_take(c, ')')) {
		struct imap_text name;
		unsigned use = 0;

		if ((*uses && !imap_take(c, ' ')) || !imap_take(c, '\\') || !imap_take_atom(c, &name))
			return -EINVAL;
		while (use < IMAP_USES && !imap_text_is(&name, attributes[use]))
			use++;
		*uses |= 1u << use;
	}
	return !imap_take(c, ')') ? -EINVAL : *uses >> IMAP_USES ? -EOPNOTSUPP : 0;
}
