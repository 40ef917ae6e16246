/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Talks of the client's engine with a server, as readable scripts, one entry a line:
 *
 *	S: 250 OK               the server sends the line and CRLF
 *	C: EHLO c.example       the client sends the line and CRLF
 *	E: READY                an event: TLS, READY, BODY, DONE, CLOSE
 *	O: TAKEN 250 2.0.0 OK   behind DONE, for each recipient; behind CLOSE, if there was trouble
 *	A: mail 8 a@b 100 x@y   what the glue does: a mail with flags (8 = 8-bit, u = internationalised, - = none), sender (<> = null), size,
 *	                        recipients; body TEXT, with | for CRLF; end; quit; secured; lost TEXT
 *
 * Each is run with the server's octets whole, octet by octet and cut at random, in memory of exactly their size.
 */
#ifndef TESTS_UNIT_PROTOCOL_SMTP_TALK_H
#define TESTS_UNIT_PROTOCOL_SMTP_TALK_H

#include "porcupined/protocol/smtp/client.h"

struct talk {
	const char *name; /* begins with the clause that is tested */
	const char *script;
	struct smtp_client_config config; /* hostname has a default */
};

/* A failure names the talk and shows both transcripts. Number of failures. */
unsigned talk_run(const struct talk *talks, size_t n);

#endif
