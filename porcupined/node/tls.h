/* SPDX-License-Identifier: GPL-2.0-or-later */
/* TLS (1.2 and up): a server's certificate and key, and the sessions of both sides. */
#ifndef PORCUPINED_NODE_TLS_H
#define PORCUPINED_NODE_TLS_H

#include <openssl/ssl.h>
#include <stdbool.h>
#include <sys/socket.h>

#include "tools/lib/keel/buffer.h"

struct tls;

/* Reads chain and key (PEM). 0, or -errno with error. */
int tls_new(const char *certificate, const char *key, struct tls **out, struct keel_buffer *error);
/* Whether its certificate is self-signed, and of no use to a client that accepts only RSA. */
bool tls_lacks_self_signed_rsa(const struct tls *tls);
/* Adds the pair for such clients, before the first session. Returns as tls_new(). */
int tls_add_rsa(struct tls *tls, const char *certificate, const char *key, struct keel_buffer *error);
/* Returns the certificate of tls_new(), or that of tls_add_rsa() if there is one. It lasts as long as tls. */
const X509 *tls_certificate(const struct tls *tls, bool is_added_rsa);
/* Whether an authority has signed that certificate for a name that tls_names lacks. */
bool tls_certificate_is_needed(const struct tls *tls, bool is_added_rsa);
/* One more reference; NULL stays NULL. */
struct tls *tls_get(struct tls *tls);
/* Drops a reference. */
void tls_free(struct tls **tls);
/* A server session on fd (non-blocking, stays the caller's), or with -1 on none yet. NULL if out of memory. */
SSL *tls_session(struct tls *tls, int fd);
/* Version and cipher for the trace: "TLS1.3 TLS_AES_256_GCM_SHA384". */
void tls_describe(SSL *ssl, char *out, size_t n);

/* What sessions with other servers share, to SSL_CTX_free(). verify: by the system's authorities. NULL if out of memory. */
SSL_CTX *tls_client_new(bool verify);
/* A session, to SSL_free(). A certificate that is verified must be for name; if that is a "[literal]", for address. NULL if out of memory. */
SSL *tls_client_session(SSL_CTX *client, const char *name, const struct sockaddr *address);

#endif
