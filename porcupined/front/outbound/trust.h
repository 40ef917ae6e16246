/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the TLS of a session with another server must prove. For one thread of the front. */
#ifndef PORCUPINED_FRONT_OUTBOUND_TRUST_H
#define PORCUPINED_FRONT_OUTBOUND_TRUST_H

#include <openssl/ssl.h>

#include "porcupined/link/session.h"

/* Returns a client whose handshake fails without the opening's proof, or NULL if out of memory. May wait for the core. */
SSL *trust_client_new(const struct session_opening *opening);
/* Writes why a handshake has failed. fallback is the cause unless OpenSSL has one. */
void trust_explain(const SSL *ssl, enum session_proof proof, const char *fallback, char *text, size_t size);
/* Any thread: later clients have the authorities read anew. */
void trust_renew(void);

/* From the core: appends the system's authorities, each as a slice in DER. Returns 0 or -errno. */
int trust_authorities_fetch(struct keel_buffer *out);

#endif
