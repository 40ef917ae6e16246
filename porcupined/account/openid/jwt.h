/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Signed tokens (RFC 7519), verified by libjose. No I/O; any thread. */
#ifndef PORCUPINED_ACCOUNT_OPENID_JWT_H
#define PORCUPINED_ACCOUNT_OPENID_JWT_H

#include "porcupined/account/openid/claims.h"

struct oauth_jwt {
	json_t *parts; /* the flattened serialization of RFC 7515 7.2.2 */
	json_t *header;
	json_t *claims;
};

/* Reads check->token without verifying it. Returns true, or fails the check. oauth_jwt_exit() is due either way. */
bool oauth_jwt_init(struct oauth_jwt *jwt, struct oauth_check *check);
void oauth_jwt_exit(struct oauth_jwt *jwt);
/* Whether one of the array of keys (RFC 7517) has signed the token. */
bool oauth_jwt_verify(const struct oauth_jwt *jwt, const json_t *keys);

#endif
