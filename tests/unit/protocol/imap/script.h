/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * IMAP dialogues as readable scripts, one entry a line. First the account, which has an INBOX:
 *
 *	B: Sent                a mailbox
 *	M: A: b\r\n\r\nc\r\n    a message of the mailbox above (INBOX); escapes \r \n \0 \t \\ \xHH and \*N. (any octet N times)
 *	F: \Seen $Junk         its flags
 *	D: 86400               its internal date, Unix seconds
 *	N: 100                 so many more like it
 *	U: Sent                a subscription
 *	Q: 4096                the quota, octets
 *
 * then the session:
 *
 *	C: a NOOP              the client sends the line and CRLF
 *	R: a NOOP\r\n          the client sends octets, with the same escapes
 *	S: a OK Done           the server sends the line and CRLF (octets that are not graphic as \r \n \xHH)
 *	P: a OK                the server has sent this, and no CRLF, before the session ends
 *	E: LOGIN user password an event: also TLS, CLOSE
 *	A: LOGIN_FAILED        the answer to the LOGIN above it (default NONE); "A: expire SHUTDOWN": that instead of an answer
 *	X: WHAT                something happens; all that was sent before has been consumed:
 *		secured                  the TLS handshake has ended
 *		expire TIMEOUT           imap_session_expire()
 *		arrive A: b\r\n          another session: a message in the open mailbox
 *		flags 2 \Seen            the flags of UID 2 there; no names: none
 *		expunge 2                UID 2 there
 *		remove                   the open mailbox
 *		recent 2                 from UID 2 on, INBOX has messages that no session has seen; by default none are
 *		overflow                 more changes than the store keeps
 *		fail copy 28 [1]         the next call of the backend's function gives -28 (after 1 that succeeds)
 */
#ifndef TESTS_UNIT_PROTOCOL_IMAP_SCRIPT_H
#define TESTS_UNIT_PROTOCOL_IMAP_SCRIPT_H

#include "tests/unit/protocol/imap/account.h"

#define SCRIPT_MAX (1 << 18)
#define SCRIPT_SEGMENTS 128
#define SCRIPT_LOGINS 16

struct script_text {
	char at[SCRIPT_MAX];
	size_t len;
};

/* What the client sends before something happens. */
struct script_segment {
	size_t start, end;
	char after[256]; /* X, or "" */
};

struct script_answer {
	enum imap_reason reason;
	bool expire;
};

struct script {
	const char *text;
	struct script_text sent, expected;
	struct script_segment segments[SCRIPT_SEGMENTS];
	size_t segment_count;
	struct script_answer answers[SCRIPT_LOGINS];
};

void script_read(struct script *s, const char *text);
/* The account as the script has it. */
void script_fill(const struct script *s, struct account *account);
/* X: all but what needs the session. False: it is not known here. */
bool script_happen(struct account *account, const char *what);

enum imap_reason script_reason(const char *name);
void script_add(struct script_text *t, const char *from, size_t n);
void script_add_escaped(struct script_text *t, const char *from, size_t n);
/* Ends the test: the script is wrong. */
void script_bug(const char *what, const char *about) __attribute__((noreturn));

#endif
