/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Since when the messages of a mailbox have been in it. A mark states that all below a UID were there at a time of
 * mail/cluster_clock.h. An account's marks are the value of one property. No I/O.
 */
#ifndef PORCUPINED_JOBS_RETENTION_MARKS_H
#define PORCUPINED_JOBS_RETENTION_MARKS_H

#include "porcupined/mail/cluster_clock.h"
#include "porcupined/mail/value/types.h"

#define RETENTION_STEPS 32 /* marks of a mailbox within its retention time */

struct retention_mailbox {
	struct store_id id;
	uint32_t uidvalidity, uidnext;
	uint64_t age; /* seconds, at which a message expires */
};

struct retention_time {
	struct clock_reading clock;
	uint64_t stamp; /* for a new mark; taken after uidnext was read */
};

/* Returns the UID below which all messages have expired; 0 if none has. */
uint32_t retention_marks_expired(const struct keel_buffer *marks, const struct retention_mailbox *mailbox,
				 const struct clock_reading *clock);
/* Appends the marks that the mailbox needs once its expired messages are gone. Returns 0 or -ENOMEM. */
int retention_marks_renew(const struct keel_buffer *marks, const struct retention_mailbox *mailbox,
			  const struct retention_time *time, struct keel_buffer *out);
/*
 * Appends the marks of release 0.3.0, whose times are those of a stored count of milliseconds, with times before stamp.
 * Returns 0 or -ENOMEM.
 */
int retention_marks_convert(const struct keel_buffer *old, uint64_t count_ms, uint64_t stamp, struct keel_buffer *out);

#endif
