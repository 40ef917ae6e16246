// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/junk/label.h"

#include "porcupined/message/use.h"

enum junk_label junk_label(const struct junk_evidence *evidence)
{
	/* Some clients move a message by copying it and marking the original as deleted. */
	if (evidence->is_deleted)
		return JUNK_LABEL_NONE;
	if (evidence->uses & MESSAGE_USE_JUNK)
		return JUNK_LABEL_JUNK;
	/* Users delete both kinds of mail, and their own messages are no examples of arriving mail. */
	if (evidence->uses & (MESSAGE_USE_TRASH | MESSAGE_USE_SENT | MESSAGE_USE_DRAFTS))
		return JUNK_LABEL_NONE;
	if (evidence->is_answered || evidence->is_rescued || evidence->uses & MESSAGE_USE_ARCHIVE)
		return JUNK_LABEL_WANTED;
	return evidence->is_seen ? JUNK_LABEL_READ : JUNK_LABEL_NONE;
}
