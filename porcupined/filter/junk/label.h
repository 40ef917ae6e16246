/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a message's mailbox, flags and keywords say about it. The junk model, sender lists and rspamd share this rule. */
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
	bool is_rescued; /* the user has moved it out of Junk, or has removed its keyword for junk */
	bool has_junk_keyword, has_wanted_keyword;
};

enum junk_label junk_label(const struct junk_evidence *evidence);
/* Returns JUNK_LABEL_JUNK, JUNK_LABEL_WANTED, or JUNK_LABEL_NONE for a keyword with another meaning. */
enum junk_label junk_keyword_label(const char *keyword);

#endif
