/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Names of mailboxes: UTF-8 inside, modified UTF-7 on the wire (RFC 3501 5.1.3) unless utf8 is set (RFC 9051 5.1), levels divided by '/'. INBOX is written so whatever its case
 * was.
 */
#ifndef PORCUPINED_PROTOCOL_IMAP_MAILBOX_NAME_H
#define PORCUPINED_PROTOCOL_IMAP_MAILBOX_NAME_H

#include "porcupined/protocol/imap/imap.h"
#include "porcupined/protocol/imap/parse.h"

/* False: not a name that a mailbox may have. */
bool imap_name_read(const struct imap_text *wire, bool utf8, char out[IMAP_NAME_MAX]);
/* Writes a first level that is INBOX in capitals. */
void imap_name_fold_inbox(char *name);
/* What LIST is asked for: reference and pattern joined, % and * kept. False: no name can match. */
bool imap_pattern_read(const struct imap_text *reference, const struct imap_text *pattern, bool utf8,
		       char out[IMAP_NAME_MAX]);
/* '*' is anything, '%' anything within a level. */
bool imap_name_matches(const char *pattern, const char *name);
/* Is name below parent? */
bool imap_name_is_below(const char *name, const char *parent);
/* As an astring for the wire. */
void imap_name_append(struct keel_buffer *out, const char *name, bool utf8);

#endif
