/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What STATUS tells (RFC 3501 6.3.10, RFC 7162 3.1.7, RFC 7889, RFC 8438, RFC 9051 6.3.11), also behind LIST (RFC 5819). */
#ifndef PORCUPINED_PROTOCOL_IMAP_MAILBOX_STATUS_H
#define PORCUPINED_PROTOCOL_IMAP_MAILBOX_STATUS_H

#include "porcupined/protocol/imap/session.h"

enum imap_status {
	IMAP_STATUS_MESSAGES = 1 << 0,
	IMAP_STATUS_RECENT = 1 << 1,
	IMAP_STATUS_UIDNEXT = 1 << 2,
	IMAP_STATUS_UIDVALIDITY = 1 << 3,
	IMAP_STATUS_UNSEEN = 1 << 4,
	IMAP_STATUS_DELETED = 1 << 5,
	IMAP_STATUS_SIZE = 1 << 6,
	IMAP_STATUS_HIGHESTMODSEQ = 1 << 7,
	IMAP_STATUS_APPENDLIMIT = 1 << 8,
};

/* "(MESSAGES UNSEEN)" */
bool imap_status_take(struct imap_cursor *c, unsigned *items);
/* "* STATUS name (...)". Returns 0 or the backend's error. */
int imap_status_append(const struct imap_session *s, const struct imap_mailbox *mailbox, unsigned items,
		       struct keel_buffer *out);

#endif
