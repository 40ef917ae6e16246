/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns what a program writes to sendmail into a message and its recipients. Errors stay in the buffers. */
#ifndef SENDMAIL_COMPOSE_H
#define SENDMAIL_COMPOSE_H

#include "tools/lib/keel/buffer.h"

/* A zeroed one is empty. Lines end in CRLF. */
struct draft {
	struct keel_buffer header, body;
	bool in_body;
};

void draft_free(struct draft *draft);
/* Adds a line of input, with its line end if it has one. Returns false for a lone dot if dot_ends. */
bool draft_add_line(struct draft *draft, const char *line, size_t len, bool dot_ends);
/* Adds a Date field if there is none. now is in Unix seconds. */
void draft_add_date(struct draft *draft, uint64_t now);
/* Appends the addresses of To, Cc and Bcc, or of their Resent- forms if there are any, each with a NUL. */
void draft_recipients(const struct draft *draft, struct keel_buffer *out);
/* Appends the addresses of an address list (RFC 5322 3.4), each with a NUL. */
void addresses_extract(const char *list, struct keel_buffer *out);

struct author {
	const char *address, *name; /* for a missing From field; name may be NULL */
	const char *domain;         /* for addresses without one */
};

/* Appends the message, without its Bcc and Return-Path fields. */
void draft_compose(const struct draft *draft, const struct author *author, struct keel_buffer *out);

#endif
