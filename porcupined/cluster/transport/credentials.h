/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The keys and certificates with which nodes know each other. Every member has the key of the cluster's CA and issues
 * its own certificate. A certificate therefore proves only that its holder has been a member: the cluster map, which
 * lists each node's public key, decides whether it still is one.
 */
#ifndef PORCUPINED_CLUSTER_TRANSPORT_CREDENTIALS_H
#define PORCUPINED_CLUSTER_TRANSPORT_CREDENTIALS_H

#include <openssl/ssl.h>
#include <time.h>

#include "tools/lib/keel/buffer.h"

#define PEER_DIGEST_SIZE 32
#define PEER_CERTIFICATE_DAYS 90
#define PEER_RENEWAL_DAYS 30 /* after its issue, a certificate is replaced */

enum peer_pem { PEER_PEM_CA_KEY, PEER_PEM_CA, PEER_PEM_KEY, PEER_PEM_CERTIFICATE, PEER_PEMS };

/* Zeroed when empty. Functions that return int return 0, -EBADMSG or -ENOMEM. */
struct peer_credentials {
	EVP_PKEY *ca_key, *key;
	X509 *ca, *certificate;
};

void peer_credentials_free(struct peer_credentials *credentials);
int peer_credentials_create_key(struct peer_credentials *credentials);
int peer_credentials_create_ca(struct peer_credentials *credentials, time_t now);
/* Replaces the certificate; needs the CA and both keys. */
int peer_credentials_issue(struct peer_credentials *credentials, uint64_t id, time_t now);
bool peer_credentials_need_renewal(const struct peer_credentials *credentials, time_t now);

/* Appends, or sets, one of the four in PEM form. */
int peer_credentials_encode(const struct peer_credentials *credentials, enum peer_pem which, struct keel_buffer *out);
int peer_credentials_decode(struct peer_credentials *credentials, enum peer_pem which, const void *data, size_t len);

/* The node id that a certificate names, or 0. */
uint64_t peer_certificate_id(const X509 *certificate);
/* SHA-256 of the public key. Returns false if it has no encoding. */
bool peer_key_digest(const EVP_PKEY *key, uint8_t digest[PEER_DIGEST_SIZE]);

#endif
