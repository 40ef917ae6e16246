/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a client logs in with, and how it is forgotten. */
#ifndef KEEL_CREDENTIAL_H
#define KEEL_CREDENTIAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

/* Overwrites all memory of b and frees it. Memory that held a secret must never grow: reserve all of it before. */
void keel_buffer_wipe(struct keel_buffer *b);
/* keel_buffer_reserve() for a buffer that may hold a secret already: memory that it leaves is overwritten. */
int keel_buffer_reserve_secret(struct keel_buffer *b, size_t n);

/* A PLAIN message (RFC 4616 2): [authzid] NUL authcid NUL passwd. Offsets into it; each part ends at the next NUL or the end. */
struct keel_plain {
	size_t identity, user, password;
};

/* False if it has not exactly two NULs, or no user or password. */
bool keel_plain_split(const uint8_t *text, size_t len, struct keel_plain *out);

#endif
