/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Message submission (RFC 6409): who has logged in, as whom he may send, and the fields that his message lacks. A part of an SMTP
 * session on a submission port. Clients that may relay without a login get the missing fields too.
 */
#ifndef PORCUPINED_FRONT_INBOUND_SUBMISSION_SUBMISSION_H
#define PORCUPINED_FRONT_INBOUND_SUBMISSION_SUBMISSION_H

#include "porcupined/front/access/login.h"
#include "porcupined/node/author.h"
#include "porcupined/protocol/smtp/smtp.h"

struct incoming;
struct rules;
struct smtp_server;

/* The steps that follow from a login. The inbound front has no logins, and links none of them. */
struct submission_ops {
	/* For SMTP_EVENT_LOGIN and SMTP_EVENT_MAIL. True: the answer will come. */
	bool (*login)(struct smtp_server *s, struct keel_buffer *out);
	bool (*sender)(struct smtp_server *s, struct keel_buffer *out);
	/* See sending.h. */
	bool (*admit)(struct incoming *in);
	void (*refund)(struct incoming *in);
	/* See correspondents.h. */
	void (*report)(const struct incoming *in);
};

struct submission {
	const struct submission_ops *ops; /* NULL on a port without logins */
	struct user_login login;          /* of who has logged in, or tries to */
	struct keel_buffer header;        /* of the message, until it is whole */
	bool headed;                      /* it has been written */
	bool logged_in;                   /* at the start of the message */
	bool trusted_author;              /* without a login: any From address is signed */
};

struct submission *submission_new(void);
void submission_free(struct submission **s);

/* Looks the sender up; the caller zeroes found and sets call and targets. True: the call is pending. submission_sender() follows its end. */
bool submission_sender_find(struct mail *mail, const struct smtp_path *from, struct mail_resolve *found);
/* May he send as that? An address whose mail he gets, one without a domain, which is replaced by his, or the null path,
 * which notifications about his mail need (RFC 8098 3). */
enum smtp_reason submission_sender(const struct submission *s, const struct rules *rules, const struct smtp_path *from,
				   const struct mail_resolve *found);

/* A message begins. */
void submission_begin(struct submission *s);
/* Writes what of the message may be written: its header is held back until it is whole, then Date and Message-ID are put in front of it if it
 * has none (RFC 6409 8). ended: the header ends within data, or the message does. id: of the message here. As mail_body_append(). */
int submission_write(struct submission *s, struct mail_body *body, const void *data, size_t n, bool ended,
		     const char *id, const char *hostname);

#endif
