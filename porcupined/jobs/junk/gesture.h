/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One command of a user, and what it says about each of its messages. */
#ifndef PORCUPINED_JOBS_JUNK_GESTURE_H
#define PORCUPINED_JOBS_JUNK_GESTURE_H

#include "porcupined/filter/junk/sender_rule.h"
#include "porcupined/jobs/junk/keywords.h"

enum gesture_action { GESTURE_COPY, GESTURE_APPEND, GESTURE_FLAGS, GESTURE_SEND };

struct gesture_message {
	uint64_t lsn;
	uint32_t flags, keyword_digest;
	/* Set by gesture_interpret(). */
	uint8_t lesson;   /* enum junk_label, for rspamd: none, junk or wanted */
	uint8_t evidence; /* enum sender_evidence */
};

struct gesture {
	enum gesture_action action;
	struct store_account account;
	struct store_id mailbox;
	uint32_t uses, former_uses; /* of the mailbox, and of a copy's source */
	bool may_rescue;            /* the mailbox is INBOX, and Junk has had mail */
	enum store_change how;      /* this and the next are of GESTURE_FLAGS */
	struct keyword_mask named;
	uint64_t modseq; /* likewise: the greatest that it has assigned */
	size_t n;
	struct gesture_message *messages;
};

/* Both block, and return 0 or -errno. The first sets the uses and may_rescue, which the second needs. */
int gesture_locate(struct gesture *gesture, struct mail *mail, const struct store_id *source);
/* keywords has only its mail and account. It is loaded if a keyword is involved. */
int gesture_interpret(struct gesture *gesture, struct junk_keywords *keywords);
/* Whether it has moved its messages into Junk, or out of Junk to another mailbox than Trash. */
bool gesture_crosses_junk(const struct gesture *gesture);

#endif
