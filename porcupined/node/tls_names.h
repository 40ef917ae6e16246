/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The certificates that all TLS listeners of the process choose by server name (RFC 6066 3). Thread-safe. */
#ifndef PORCUPINED_NODE_TLS_NAMES_H
#define PORCUPINED_NODE_TLS_NAMES_H

#include <jansson.h>

#include "tools/lib/keel/key_pair.h"

#define TLS_NAMES_DEFAULT "" /* for clients that send no name, or an unknown one */

/*
 * names: { NAME: { "chain": PEM, "key": PEM, "rsa": the same, optional } }, which must not change afterwards; or NULL.
 * Returns 0 or -ENOMEM.
 */
int tls_names_replace(json_t *names);
/* The number of replacements so far. */
uint64_t tls_names_serial(void);
/* Fills an empty pair with references of its own. */
bool tls_names_find(const char *name, bool rsa, struct keel_key_pair *pair);

#endif
