/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A server's side of the SASL mechanisms that need one response: PLAIN, OAUTHBEARER and XOAUTH2. No I/O. */
#ifndef KEEL_SASL_H
#define KEEL_SASL_H

#include "tools/lib/keel/buffer.h"

#define KEEL_SASL_LINE_MAX (64u << 10) /* bytes of a line that carries a token */

enum keel_sasl_mechanism {
	KEEL_SASL_PLAIN,       /* RFC 4616; also a protocol's own login with a password */
	KEEL_SASL_OAUTHBEARER, /* RFC 7628 */
	KEEL_SASL_XOAUTH2,
	KEEL_SASL_UNKNOWN,
};

/* One login. All zero before it begins. */
struct keel_sasl {
	enum keel_sasl_mechanism mechanism;
	bool refused;         /* the server has sent its error challenge, and awaits the client's acknowledgement */
	const char *identity; /* the account that the client requests, or "" */
	const char *user;     /* "" with a token */
	const char *secret;   /* a password or a token */
};

/* 'tokens': whether the mechanisms with a token are offered. */
enum keel_sasl_mechanism keel_sasl_find(const void *name, size_t len, bool tokens);
bool keel_sasl_has_token(const struct keel_sasl *sasl);
/* Whether the text begins with the verb, spaces, the name of a mechanism with a token, and a space. */
bool keel_sasl_command_has_token(const char *verb, const uint8_t *text, size_t len);
/*
 * Decodes a response in base64 for sasl->mechanism into 'memory', which must be empty, and points the members of
 * 'sasl' into it. Returns 0, -ENOMEM, -EINVAL for a malformed response, or -EILSEQ if it is not UTF-8.
 */
int keel_sasl_read(struct keel_sasl *sasl, const void *text, size_t len, struct keel_buffer *memory);
/* Sets the credentials of a protocol's own login; both are borrowed. */
void keel_sasl_set_password(struct keel_sasl *sasl, const void *user, const void *password);
/* Returns 'sasl', or empty credentials if it has none. */
const struct keel_sasl *keel_sasl_credentials(const struct keel_sasl *sasl);

#endif
