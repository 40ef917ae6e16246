/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Incoming mail that the site has refused, deferred or discarded, as a front reports it to the core. */
#ifndef PORCUPINED_NODE_TURNED_AWAY_H
#define PORCUPINED_NODE_TURNED_AWAY_H

#include "porcupined/mail/codec.h"
#include "porcupined/protocol/smtp/smtp.h"

enum turned_away_proof {
	TURNED_AWAY_UNCHECKED,
	TURNED_AWAY_PROVEN,     /* by SPF, or the client is the site's own */
	TURNED_AWAY_UNRESOLVED, /* DNS has given no answer for the sender's domain */
};

struct turned_away {
	enum smtp_reason reason; /* SMTP_REASON_NONE: the message was accepted and discarded */
	const char *sender;      /* of the envelope */
	enum turned_away_proof proof;
	const char *answer;  /* "CAUSE: TEXT" */
	const char *account; /* that is over its quota, or NULL */
	uint64_t size;       /* that the client has declared, or 0 */
	bool is_by_account;  /* at a step that only the mail for accounts passes: a script or the quota */
};

static inline void turned_away_code(struct codec *c, struct turned_away *mail)
{
	CODEC_NUMBER(c, mail->reason, SMTP_REASON_COUNT - 1);
	codec_text(c, &mail->sender);
	CODEC_NUMBER(c, mail->proof, TURNED_AWAY_UNRESOLVED);
	codec_text(c, &mail->answer);
	codec_optional_text(c, &mail->account);
	codec_u64(c, &mail->size);
	codec_bool(c, &mail->is_by_account);
}

#endif
