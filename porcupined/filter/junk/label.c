// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/junk/label.h"

#include <strings.h>

#include "porcupined/message/use.h"

enum junk_label junk_label(const struct junk_evidence *evidence)
{
	/* Some clients move a message by copying it and marking the original as deleted. */
	if (evidence->is_deleted)
		return JUNK_LABEL_NONE;
	/* Outside Junk, the keyword for wanted mail says nothing: clients' own filters set it on all that they pass. */
	if (evidence->uses & MESSAGE_USE_JUNK)
		return evidence->has_wanted_keyword && !evidence->has_junk_keyword ? JUNK_LABEL_WANTED
										   : JUNK_LABEL_JUNK;
	/* The user's own messages are no examples of arriving mail. */
	if (evidence->uses & (MESSAGE_USE_SENT | MESSAGE_USE_DRAFTS))
		return JUNK_LABEL_NONE;
	if (evidence->has_junk_keyword)
		return JUNK_LABEL_JUNK;
	/* Users delete both kinds of mail. */
	if (evidence->uses & MESSAGE_USE_TRASH)
		return JUNK_LABEL_NONE;
	if (evidence->is_answered || evidence->is_rescued || evidence->uses & MESSAGE_USE_ARCHIVE)
		return JUNK_LABEL_WANTED;
	return evidence->is_seen ? JUNK_LABEL_READ : JUNK_LABEL_NONE;
}

/* The names with a dollar sign are those of RFC 9051 2.3.2; the others are older. */
enum junk_label junk_keyword_label(const char *keyword)
{
	if (!strcasecmp(keyword, "$Junk") || !strcasecmp(keyword, "Junk"))
		return JUNK_LABEL_JUNK;
	if (!strcasecmp(keyword, "$NotJunk") || !strcasecmp(keyword, "NotJunk") || !strcasecmp(keyword, "NonJunk"))
		return JUNK_LABEL_WANTED;
	return JUNK_LABEL_NONE;
}
