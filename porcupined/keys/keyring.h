/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * This node's copy of the DKIM keys of all domains. A member also keeps it in a file, so that it can sign while the shard
 * with the keys is down. All functions are thread-safe, and only those that say so block. Domains are canonical.
 */
#ifndef PORCUPINED_KEYS_KEYRING_H
#define PORCUPINED_KEYS_KEYRING_H

#include "porcupined/filter/dkim/ring.h"

struct keyring;
struct mail;

/* directory holds the file; NULL: there is none. Returns 0 or -ENOMEM. */
int keyring_new(struct mail *mail, const char *directory, struct keyring **out);
void keyring_free(struct keyring **keyring);
/* Reads the keys again if they have changed. After an error the copy stays as it was. Blocks. */
int keyring_refresh(struct keyring *keyring);
/* Returns the number of active keys, each for EVP_PKEY_free(); or -EAGAIN if not loaded, -EBADMSG or -EKEYREJECTED. */
int keyring_signers(struct keyring *keyring, const char *domain, struct dkim_signer signers[DKIM_ALGORITHMS]);
/* Returns 0, also with an empty ring; -EAGAIN or -EBADMSG. */
int keyring_ring(struct keyring *keyring, const char *domain, struct dkim_ring *ring);
/* Appends the domains that have a pending key, each with its NUL. */
void keyring_pending(struct keyring *keyring, struct keel_buffer *domains);
/* Reads the keys if neither the store nor the file has given them yet, unless that has just failed. Blocks. */
void keyring_await(struct keyring *keyring);
/* False if it is certain that the domain has no active key; for NULL, that no domain has one. */
bool keyring_may_sign(struct keyring *keyring, const char *domain);

#endif
