/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the servers may know of the DKIM keys of keys/keyring.h. Thread-safe; domains are canonical. */
#ifndef PORCUPINED_NODE_SIGNING_STATE_H
#define PORCUPINED_NODE_SIGNING_STATE_H

#include <stdbool.h>

struct keyring;

/* Reads the keys if neither the store nor the file has given them yet, unless that has just failed. Blocks. */
void keyring_await(struct keyring *keyring);
/* False if it is certain that the domain has no active key; for NULL, that no domain has one. */
bool keyring_may_sign(struct keyring *keyring, const char *domain);

#endif
