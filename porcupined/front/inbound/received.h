/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and rewrites a received message, on a worker. Functions return 0 or -errno. */
#ifndef PORCUPINED_FRONT_INBOUND_RECEIVED_H
#define PORCUPINED_FRONT_INBOUND_RECEIVED_H

#include "porcupined/mail/mail.h"

/* A nonzero result ends the reading. A positive one is no error. */
typedef int received_visitor(const void *data, size_t n, void *arg);

/* Visits the message from that offset on, in parts. */
int received_each(const struct mail_body *body, uint64_t offset, received_visitor *visit, void *arg);
/* Fills an empty buffer with the header, its empty line, and perhaps more. Sets *len to the length of the first two. */
int received_header_read(const struct mail_body *body, struct keel_buffer *start, size_t *len);
/* Fills 'other', which is open and empty, with 'start' and the message from that offset on. Then swaps the two. */
int received_start_replace(struct mail_body *body, uint64_t offset, const struct keel_buffer *start,
			   struct mail_body *other);

#endif
