/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the files of the client's engine share; nobody outside includes it. */
#ifndef PORCUPINED_PROTOCOL_SMTP_EXCHANGE_H
#define PORCUPINED_PROTOCOL_SMTP_EXCHANGE_H

#include "porcupined/protocol/smtp/answer.h"

/* What is awaited, and for how long: seconds (RFC 5321 4.5.3.2; where it names none, its 5 minutes). */
#define SMTP_AWAITED(X)                                                                                                                    \
	X(GREETING, 300)                                                                                                                  \
	X(EHLO, 300)                                                                                                                      \
	X(HELO, 300)                                                                                                                      \
	X(STARTTLS, 300)                                                                                                                  \
	X(HANDSHAKE, 300) /* smtp_client_secured() */                                                                                      \
	X(USER, 300)     /* the question of AUTH LOGIN for the user */                                                                     \
	X(PASSWORD, 300) /* its next one */                                                                                                \
	X(AUTH, 300)     /* the answer to a login */                                                                                       \
	X(READY, 300)    /* smtp_client_mail() or smtp_client_quit() */                                                                    \
	X(MAIL, 300)                                                                                                                      \
	X(RCPT, 300)                                                                                                                      \
	X(DATA, 120)                                                                                                                      \
	X(BODY, 180)     /* smtp_client_body_end(); each block that is sent */                                                             \
	X(END, 600)      /* the answer to the final dot */                                                                                 \
	X(NOTHING, 600)  /* the answer to a dot without a message: DATA was taken although no recipient was */                             \
	X(RSET, 300)                                                                                                                      \
	X(QUIT, 10)      /* nobody needs it */                                                                                             \
	X(CLOSE, 10)

enum smtp_awaited {
#define X(name, seconds) SMTP_AWAITED_##name,
	SMTP_AWAITED(X)
#undef X
};

struct smtp_client {
	struct keel_buffer self; /* owns the memory this struct lies in */
	const struct smtp_client_config *config;
	struct smtp_answer answer;
	struct smtp_outcome trouble;
	uint8_t awaited; /* enum smtp_awaited */
	bool secure;
	bool logged_in;
	/* what the server offers */
	bool pipelining, size, eight_bit, utf8, starttls, plain, login, dsn;
	uint64_t size_most; /* 0 = it did not say */
	/* the mail */
	struct smtp_client_mail mail;
	size_t at;       /* the recipient whose answer is due, or next */
	size_t accepted; /* recipients */
	bool grouped;    /* all commands have gone out */
	bool refused;    /* MAIL was: what follows it means nothing */
	bool done;       /* SMTP_CLIENT_DONE is due */
	bool body_due;   /* SMTP_CLIENT_BODY is */
	bool doubt;      /* the connection was lost behind the final dot */
	bool middle;     /* the last octet of the message was no line end */
};

/* transaction.c: an answer to MAIL, RCPT, DATA or the final dot. */
void smtp_client_take(struct smtp_client *c, struct keel_buffer *out);
/* Every recipient without an outcome gets this one; DONE is due. */
void smtp_client_end_mail(struct smtp_client *c, const struct smtp_outcome *outcome);

#endif
