/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A private key with its X.509 certificate chain, from the PEM files of the settings GROUP.certificate and GROUP.key. */
#ifndef KEEL_KEY_PAIR_H
#define KEEL_KEY_PAIR_H

#include <openssl/ssl.h>

#include "tools/lib/keel/buffer.h"

struct keel_key_pair {
	EVP_PKEY *key;
	X509 *certificate;
	STACK_OF(X509) * chain; /* the certificates that follow it in its file */
};

/*
 * Reads both files with keel_secret_read() and checks that they match. group ("tls") names the settings in errors.
 * Returns 0; or -EACCES or -EINVAL with error. The caller frees *out in either case.
 */
int keel_key_pair_load(const char *group, const char *certificate, const char *key, struct keel_key_pair *out,
		       struct keel_buffer *error);
/* The same from PEM texts. Returns 0 or -EINVAL; after a failure *out is empty. */
int keel_key_pair_parse(const char *chain, const char *key, struct keel_key_pair *out);
void keel_key_pair_free(struct keel_key_pair *pair);
/* Loads the pair as the identity of a TLS server. Returns as keel_key_pair_load(). */
int keel_key_pair_use(SSL_CTX *context, const char *group, const char *certificate, const char *key,
		      struct keel_buffer *error);

#endif
