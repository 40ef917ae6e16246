/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Private keys that the core holds. OpenSSL uses them through a provider, which asks the core. */
#ifndef PORCUPINED_FRONT_PROCESS_REMOTE_KEY_H
#define PORCUPINED_FRONT_PROCESS_REMOTE_KEY_H

#include <openssl/evp.h>
#include <stdint.h>

/* Before the confinement. Returns 0 or -ENOMEM. */
int remote_keys_init(void);
/* offer names the key in the core. Returns NULL if out of memory, or for a type that TLS cannot use. */
EVP_PKEY *remote_key_new(EVP_PKEY *public_key, uint64_t offer);

#endif
