/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The keys of the process's TLS session tickets. OpenSSL would keep one until the next reload, and that key decrypts
 * every TLS 1.2 session recorded since the last (RFC 9325 3.4).
 */
#ifndef PORCUPINED_NODE_TLS_TICKETS_H
#define PORCUPINED_NODE_TLS_TICKETS_H

#include <openssl/ssl.h>

/* Any thread. Gives the context keys that rotate, and invalidates the tickets issued so far. */
void tls_tickets_enable(SSL_CTX *context);

#endif
