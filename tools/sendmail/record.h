/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A message in the spool. Pure.
 *
 *	"porcupine-spool 1\n"
 *	a byte each for RET and NOTIFY, as in struct smtp_dsn
 *	the sender, the display name and the envelope ID, each with a NUL
 *	for each recipient RECORD_OPEN or RECORD_SETTLED, the address and a NUL; then a NUL
 *	the length of the header in 32 bits, little-endian; the header; the body
 */
#ifndef SENDMAIL_RECORD_H
#define SENDMAIL_RECORD_H

#include "tools/sendmail/submit.h"

enum record_state { RECORD_OPEN = '+', RECORD_SETTLED = '-' };

/* Leaves out the recipients that the last attempt has settled. Returns 0 or -errno: -E2BIG for too many. */
int record_encode(const struct job *job, struct keel_buffer *out);
/*
 * Fills a job with the open recipients; its texts point into the record. Appends the offset of each one's state, as a
 * size_t. Returns 0, -EBADMSG or -ENOMEM.
 */
int record_decode(const struct keel_buffer *record, struct job *job, struct keel_buffer *offsets);

#endif
