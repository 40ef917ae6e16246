/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keys, requests and certificates as PEM texts. Results are new references, or NULL after a failure. */
#ifndef PORCUPINED_KEYS_ACME_KEY_H
#define PORCUPINED_KEYS_ACME_KEY_H

#include <jansson.h>
#include <stdbool.h>

/* P-256, or RSA with 2048 bits. */
json_t *acme_key_generate(bool rsa);
/* RFC 7638, in base64url. */
json_t *acme_key_thumbprint(const char *key);
json_t *acme_jwk_parse(const char *key);
json_t *acme_jwk_public(const json_t *jwk);
/* A signing request for an array of names: DER in base64url. */
json_t *acme_key_request(const char *key, const json_t *names);
/* The members of a slot that describe its certificate; NULL unless the chain is for that key and all the names. */
json_t *acme_chain_describe(const char *chain, const char *key, const json_t *names);
/* The identifier of its first certificate (RFC 9773 4.1). */
json_t *acme_chain_identify(const char *chain);
/* The certificates of a text, without anything else that it contains; NULL if there is none. */
json_t *acme_chain_extract(const char *text);

#endif
