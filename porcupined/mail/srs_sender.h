/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The envelope sender of a copy that a script redirects. The calls block. */
#ifndef PORCUPINED_MAIL_SRS_SENDER_H
#define PORCUPINED_MAIL_SRS_SENDER_H

#include <errno.h>
#include <stdio.h>

#include "porcupined/mail/mail.h"

#define SRS_SENDER_TIMEOUT_MS 20000

/* Takes a canonical domain. Returns 0 if it is local, -ENOENT if not, or -errno. */
static inline int mail_domain_find(struct mail *mail, const char *domain)
{
	struct mail_resolve resolve = { .call.timeout_ms = SRS_SENDER_TIMEOUT_MS };

	snprintf(resolve.address, sizeof(resolve.address), "%s", domain);
	if (mail_resolve(mail, &resolve) != MAIL_DONE)
		return resolve.call.error;
	return resolve.local ? 0 : -ENOENT;
}

/*
 * Appends the SRS address in the local domain, with a NUL; or nothing if the copy keeps its sender. Only the core has the
 * secret. Returns 0 or -errno.
 */
int srs_sender_rewrite(struct mail *mail, const char *sender, const char *domain, struct keel_buffer *out);

#endif
