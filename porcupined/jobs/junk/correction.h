/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Enters the senders of stored messages in an account's list. Blocks. */
#ifndef PORCUPINED_JOBS_JUNK_CORRECTION_H
#define PORCUPINED_JOBS_JUNK_CORRECTION_H

#include "porcupined/filter/junk/sender_rule.h"
#include "porcupined/mail/mail.h"
#include "porcupined/node/tally.h"

/* The messages of one command that give the same evidence. */
struct correction {
	struct mail *mail;
	struct tally *tally; /* gets the answered authors as correspondents */
	const struct store_account *account;
	enum sender_evidence evidence;
	struct store_id mailbox;
	const uint64_t *lsns;
	size_t n;
	uint64_t modseq;    /* of the command in that mailbox, or 0 */
	bool skips_history; /* no block becomes firm */
};

/* Returns 0 or -errno. It is safe to repeat. */
int correction_apply(const struct correction *correction);

#endif
