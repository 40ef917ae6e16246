/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The report that gives the postmaster a failed message which would otherwise be lost. Pure. */
#ifndef PORCUPINED_MAIL_QUEUE_REPORT_H
#define PORCUPINED_MAIL_QUEUE_REPORT_H

#include "porcupined/mail/queue/queue.h"

/*
 * Whether the postmaster gets an entry with these flags if it fails, whatever its sender is. Such a copy is unsigned
 * and may fail DMARC. A refusal is therefore likely, and nothing shows that its bounce is read.
 */
static inline bool queue_failure_needs_postmaster(uint32_t flags, bool drops_spam)
{
	if (queue_flags_job(flags) || queue_flags_notice(flags))
		return false;
	if (flags & QUEUE_BULK)
		return false;
	/* Without forward.spam, this is a routed user's only copy, or an operator has released it. */
	if (flags & QUEUE_SPAM)
		return !drops_spam;
	return flags & QUEUE_UNPROVEN;
}

/* As queue_report_append() for a failure, but addressed to the postmaster. The sender may be empty. */
int queue_report_append_postmaster(struct keel_buffer *out, const struct queue_report *report);

#endif
