/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a server says (RFC 5321 4.2), line by line. */
#ifndef PORCUPINED_PROTOCOL_SMTP_ANSWER_H
#define PORCUPINED_PROTOCOL_SMTP_ANSWER_H

#include "porcupined/protocol/smtp/client.h"

#define SMTP_ANSWER_LINE 1024        /* octets of a line that are looked at; 512 are allowed (4.5.3.1.5) */
#define SMTP_ANSWER_MOST (64u << 10) /* octets of one answer */

/* Zeroed = at the start of an answer. */
struct smtp_answer {
	size_t octets; /* of this answer */
	size_t len;    /* of the line: more than are kept */
	bool last;     /* the line was the last one: the next octet begins anew */
	uint16_t code;
	char line[SMTP_ANSWER_LINE]; /* the text behind the code, once a line is whole */
	char status[12];             /* the first enhanced status code, or "" */
	char text[256];              /* all lines in one, printable */
};

enum smtp_answer_event {
	SMTP_ANSWER_INPUT, /* more octets are needed */
	SMTP_ANSWER_MORE,  /* a line, and others follow */
	SMTP_ANSWER_LAST,  /* the last line: code, status and text are whole */
	SMTP_ANSWER_BAD,   /* this is no SMTP */
};

enum smtp_answer_event smtp_answer_read(struct smtp_answer *a, const uint8_t **at, const uint8_t *end);
/* An outcome by an answer: 2yz taken, 5yz refused, all else later. */
void smtp_outcome_of(struct smtp_outcome *o, const struct smtp_answer *a);
/* An outcome that nobody told us. status: "4.4.2". */
void smtp_outcome_own(struct smtp_outcome *o, const char *status, const char *text);

#endif
