/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a message's mailbox and flags say about it. The junk model and rspamd both learn by this rule. */
#ifndef PORCUPINED_FILTER_JUNK_LABEL_H
#define PORCUPINED_FILTER_JUNK_LABEL_H

#include <stdbool.h>
#include <stdint.h>

enum junk_label {
	JUNK_LABEL_NONE,
	JUNK_LABEL_JUNK,
	JUNK_LABEL_READ,   /* wanted, unless the user has only left spam in place */
	JUNK_LABEL_WANTED, /* the user has answered, archived or rescued it */
};

struct junk_evidence {
	uint32_t uses; /* enum message_use: of the mailbox and its ancestors */
	bool is_seen, is_answered, is_deleted;
	bool is_rescued; /* the user has moved it out of Junk */
};

enum junk_label junk_label(const struct junk_evidence *evidence);

#endif
