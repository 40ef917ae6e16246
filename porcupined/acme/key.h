/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keys, requests and certificates as PEM texts. Results are new references, or NULL after a failure. */
#ifndef PORCUPINED_ACME_KEY_H
#define PORCUPINED_ACME_KEY_H

#include <jansson.h>
#include <stdbool.h>

/* A P-256 key. */
json_t *acme_key_generate(void);
/* RFC 7638, in base64url. */
json_t *acme_key_thumbprint(const char *key);
/* A signing request for one name. */
json_t *acme_key_request(const char *key, const char *name);
/* The members of a name's record that describe its certificate; NULL unless the chain is for that key and name. */
json_t *acme_chain_describe(const char *chain, const char *key, const char *name);
/* The certificates of a text, without anything else that it contains; NULL if there is none. */
json_t *acme_chain_extract(const char *text);

#endif
