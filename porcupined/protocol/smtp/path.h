/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Envelope addresses (RFC 5321 4.1.2, RFC 6531 3.3), domains and literals. */
#ifndef PORCUPINED_PROTOCOL_SMTP_PATH_H
#define PORCUPINED_PROTOCOL_SMTP_PATH_H

#include "porcupined/protocol/smtp/smtp.h"
#include "tools/lib/keel/cursor.h"

enum smtp_path_kind {
	SMTP_PATH_REVERSE, /* of MAIL: may be <> */
	SMTP_PATH_FORWARD, /* of RCPT */
};

/* Octets of a domain (RFC 5321 4.5.3.1.2). Only the command line limits a local-part. */
#define SMTP_PATH_DOMAIN 255
#define SMTP_PATH_LOCAL 640 /* with a domain, it fits a header line (RFC 5322 2.1.1) */

/*
 * Reads a path at c, in the forms of smtp_mailbox_scan(), and leaves c behind it. The parts are written to store and
 * path points into it. Returns NONE, BAD_SENDER or BAD_RECIPIENT by kind, PATH_TOO_LONG, NOT_UTF8 or NO_MEMORY; on
 * failure path is untouched.
 */
enum smtp_reason smtp_path_parse(struct keel_cursor *c, enum smtp_path_kind kind, struct keel_buffer *store,
				 struct smtp_path *path);

/*
 * Appends the name that a client gave, with a NUL; len is not 0. A name is never a reason to refuse mail (RFC 5321
 * 4.1.4): it is cut at 255 octets, and octets that could break a trace field become '?'. Returns 0 or -ENOMEM.
 */
int smtp_path_hello(const uint8_t *text, size_t len, struct keel_buffer *out);

#endif
