/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Password hashes of other servers: crypt(3) strings, and the "{SCHEME}data" of Dovecot and LDAP. */
#ifndef PORCUPINED_ACCOUNT_SCHEME_H
#define PORCUPINED_ACCOUNT_SCHEME_H

#include <stdint.h>

#include "porcupined/account/password.h"

/* Returns 0, -EACCES, -ENOMEM, or -EINVAL if hash is no usable one. *fast: the check took next to no time. */
int scheme_verify(const char *hash, const char *password, bool *fast);

/* crypt.c */

/* Returns 0 for a complete crypt(3) string, -ENOTSUP for an unknown method, -EINVAL or -ENOMEM. */
int crypt_hash_check(const char *hash);
/* Returns 0, -EACCES, -ENOMEM, or -EINVAL if hash is no usable one. */
int crypt_hash_verify(const char *hash, const char *password);

#endif
