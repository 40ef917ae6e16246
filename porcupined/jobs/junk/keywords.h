/* SPDX-License-Identifier: GPL-2.0-or-later */
/* An account's keywords for junk and for wanted mail. Functions that return 0 or -errno block. */
#ifndef PORCUPINED_JOBS_JUNK_KEYWORDS_H
#define PORCUPINED_JOBS_JUNK_KEYWORDS_H

#include "porcupined/filter/junk/label.h"
#include "porcupined/mail/mail.h"

#define KEYWORD_FLAGS (((1u << STORE_FLAG_KEYWORDS) - 1) << STORE_KEYWORD_SHIFT)

/* Keywords as a message or a command has them: the first ones among its flags, and the others in a set. */
struct keyword_mask {
	uint32_t flags;
	struct store_keyword_set set;
};

/* The caller sets mail and account, and zeroes the rest. */
struct junk_keywords {
	struct mail *mail;
	const struct store_account *account;
	struct keyword_mask junk, wanted;
	uint32_t digest; /* of the last set that was read */
	struct store_keyword_set last;
};

bool keyword_masks_meet(const struct keyword_mask *a, const struct keyword_mask *b);

static inline bool keyword_mask_is_empty(const struct keyword_mask *mask)
{
	return !keyword_masks_meet(mask, mask);
}

int junk_keywords_load(struct junk_keywords *keywords);
/* Sets all that the message's flags and keywords show. Before junk_keywords_load(), the message has no keywords. */
int junk_evidence_read(struct junk_keywords *keywords, const struct store_message *message,
		       struct junk_evidence *evidence);
/*
 * A move into or out of Junk is the latest opinion, so this removes the opposite keywords from the moved messages.
 * Otherwise a client that knows no keywords could not correct the opinion of another client, or of its filter.
 */
int junk_keywords_overrule(const struct junk_keywords *keywords, const struct store_message *messages, size_t n,
			   bool are_junk);

#endif
