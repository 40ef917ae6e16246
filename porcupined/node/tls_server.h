/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of a TLS server that are the same whether this process has its keys or not. */
#ifndef PORCUPINED_NODE_TLS_SERVER_H
#define PORCUPINED_NODE_TLS_SERVER_H

#include <openssl/ssl.h>
#include <stdbool.h>

#include "tools/lib/keel/key_pair.h"

struct tls {
	_Atomic unsigned references;
	SSL_CTX *context;
	const X509 *added_rsa; /* the context owns it */
};

/* The pairs for one handshake. A later one replaces an earlier one with the same type of key. A zeroed one is empty. */
struct tls_offer {
	struct keel_key_pair pairs[3];
	size_t count;
};

/* It has no certificate yet. Returns NULL if out of memory. */
SSL_CTX *tls_server_context_new(void);
bool tls_client_accepts_ecdsa(SSL *ssl);

/* tls.c, in the core. name is the one that the client has sent, or NULL. */
void tls_offer_make(struct tls_offer *offer, const struct tls *tls, const char *name, bool accepts_ecdsa);
void tls_offer_free(struct tls_offer *offer);

#endif
