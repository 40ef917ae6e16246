/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Since when the messages of a mailbox have been in it. A mark states that all below a UID were there at a time of the
 * retention clock. An account's marks are the value of one property. No I/O.
 */
#ifndef PORCUPINED_DAEMON_RETENTION_MARKS_H
#define PORCUPINED_DAEMON_RETENTION_MARKS_H

#include "porcupined/store/types.h"
#include "tools/lib/keel/buffer.h"

#define RETENTION_STEPS 32 /* marks of a mailbox within its retention time */

struct retention_mailbox {
	struct store_id id;
	uint32_t uidvalidity, uidnext;
	uint64_t age_ms; /* at which a message expires */
};

struct retention_time {
	uint64_t now;   /* the clock has reached this */
	uint64_t stamp; /* for a new mark; taken after uidnext was read */
	uint64_t slack; /* by which an earlier stamp may exceed this one */
};

/* Returns the UID below which all messages have expired; 0 if none has. */
uint32_t retention_marks_expired(const struct keel_buffer *marks, const struct retention_mailbox *mailbox,
				 uint64_t now);
/* Appends the marks that the mailbox needs once its expired messages are gone. Returns 0 or -ENOMEM. */
int retention_marks_renew(const struct keel_buffer *marks, const struct retention_mailbox *mailbox,
			  const struct retention_time *time, struct keel_buffer *out);

#endif
