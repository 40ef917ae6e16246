/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The signatures of tokens, by an array of keys (RFC 7517). No I/O; any thread. */
#ifndef PORCUPINED_ACCOUNT_OPENID_SIGNATURE_H
#define PORCUPINED_ACCOUNT_OPENID_SIGNATURE_H

#include "porcupined/filter/token/jwt.h"

/* Whether a key has signed the text before the token's last dot. That text is only hashed, so anybody may have sent it. */
bool oauth_token_is_signed(const char *token, const json_t *keys);
/* The same by libjose, which also holds the token's header to the key's ID, algorithm and use. */
bool oauth_jwt_verify(const struct oauth_jwt *jwt, const json_t *keys);

#endif
