/* SPDX-License-Identifier: GPL-2.0-or-later */
/* QRESYNC (RFC 7162 3.2): what has changed in a mailbox since a client's last visit. */
#ifndef PORCUPINED_PROTOCOL_IMAP_SELECTED_RESYNC_H
#define PORCUPINED_PROTOCOL_IMAP_SELECTED_RESYNC_H

#include "porcupined/protocol/imap/session.h"

struct imap_resync {
	uint64_t uidvalidity, modseq;
	struct imap_text uids; /* that the client knows */
};

/* Takes the value of SELECT's parameter: "(uidvalidity modseq [uids] [(numbers uids)])". */
bool imap_resync_take(struct imap_cursor *c, struct imap_resync *resync);
/* Reports the expunged messages, and chooses the changed ones in s->chosen. Returns 0 or -ENOMEM. */
int imap_resync_begin(struct imap_session *s, const struct imap_resync *resync, struct keel_buffer *out);
/* Reports a slice of the chosen messages. Returns true after the last one. */
bool imap_resync_continue(struct imap_session *s, struct keel_buffer *out);

/* "* VANISHED (EARLIER)" for the UIDs of a valid set that were expunged after since. Returns 0 or -ENOMEM. */
int imap_vanished_tell(struct imap_session *s, const struct imap_text *set, uint64_t since, struct keel_buffer *out);

#endif
