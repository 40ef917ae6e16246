/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the messages of an account that may be examples, by their mailboxes, flags and keywords. Blocks. */
#ifndef PORCUPINED_JOBS_JUNK_CANDIDATE_H
#define PORCUPINED_JOBS_JUNK_CANDIDATE_H

#include "porcupined/jobs/junk/sample.h"

struct junk_candidate {
	struct store_id mailbox;
	uint64_t lsn, modseq, date;
	struct junk_evidence evidence; /* only the message's header shows whether it was rescued */
	bool is_in_inbox;
};

/* Sets the source's estimates. Returns 0 or -errno. */
int junk_candidates_estimate(struct mail *mail, struct junk_source *source);
/* Fills an empty buffer with enough candidates for so many examples, the newest first. Returns 0 or -errno. */
int junk_candidates_list(struct mail *mail, const struct store_account *account, enum junk_kind kind, size_t quota,
			 struct keel_buffer *out);

#endif
