/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parameters of the DSN extension (RFC 3461), for servers and clients. */
#ifndef PORCUPINED_PROTOCOL_SMTP_DSN_H
#define PORCUPINED_PROTOCOL_SMTP_DSN_H

#include "tools/lib/keel/buffer.h"

enum smtp_notify {
	SMTP_NOTIFY_NEVER = 1 << 0,
	SMTP_NOTIFY_SUCCESS = 1 << 1,
	SMTP_NOTIFY_FAILURE = 1 << 2,
	SMTP_NOTIFY_DELAY = 1 << 3,
};

enum smtp_ret { SMTP_RET_NONE, SMTP_RET_HDRS, SMTP_RET_FULL };

/* The DSN parameters (RFC 3461 4) of a transaction and of one of its recipients. Absent ones are 0 or NULL. */
struct smtp_dsn {
	uint8_t ret;       /* enum smtp_ret */
	uint8_t notify;    /* enum smtp_notify */
	const char *envid; /* xtext */
	const char *orcpt; /* address type, ';', xtext */
};

/* Returns the bits of a NOTIFY value, or 0 if it is invalid. */
uint8_t smtp_notify_parse(const char *text, size_t len);
void smtp_notify_append(struct keel_buffer *out, uint8_t notify);

/* Returns the octet that "+XX" at text encodes, or -1 if that is malformed or a control character. */
int smtp_xtext_octet(const char *text, size_t len);
/* Appends text as xtext. */
void smtp_xtext_encode(struct keel_buffer *out, const char *text);
/* Appends the text that xtext encodes. */
void smtp_xtext_decode(struct keel_buffer *out, const char *xtext);

#endif
