/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shared by filtering.c, which asks the filters, and filtering_apply.c, which carries out their changes. */
#ifndef PORCUPINED_FRONT_INBOUND_MILTER_FILTERING_STATE_H
#define PORCUPINED_FRONT_INBOUND_MILTER_FILTERING_STATE_H

#include "porcupined/front/delivery/recipient.h"
#include "porcupined/front/inbound/milter/filter_call.h"
#include "porcupined/front/inbound/milter/filtering.h"

struct filtering {
	struct recipient found; /* first, for its call */
	struct incoming *in;
	struct loop_wait wait;
	struct event timer;
	void (*next)(struct filtering *f); /* when the timer fires */

	const struct milters *milters;
	unsigned asked;
	struct milter_client client;
	struct client_name *name; /* while it is looked up */
	struct filter_call call;
	bool calling;
	uint64_t began; /* of the call; monotonic ns */

	struct milter_draft draft;
	bool has_body;                /* the header ends with an empty line */
	struct mail_body replacement; /* if open, it stands for what follows the header in in->body */
	uint64_t offset;              /* of the body proper, in the one of the two that counts */

	struct mail_body rewritten;
	size_t position; /* next recipient of draft */
	struct keel_buffer path_texts;
	struct smtp_path path; /* that is looked up */
};

static inline const struct mail_body *filtering_body(const struct filtering *f)
{
	return f->replacement.spool ? &f->replacement : &f->in->body;
}

/* Calls next() after the loop has served its other sessions. */
void filtering_defer(struct filtering *f, void (*next)(struct filtering *f));
/* Frees f and resumes the message. */
void filtering_end(struct filtering *f, enum smtp_reason refusal);
/* The same for an error of the mail interface. */
void filtering_fail(struct filtering *f, int error);
/* Makes the draft the message, and ends f. */
void filtering_apply(struct filtering *f);

#endif
