/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of signed tokens (RFC 7519). No I/O; any thread. */
#ifndef PORCUPINED_FILTER_TOKEN_JWT_H
#define PORCUPINED_FILTER_TOKEN_JWT_H

#include "porcupined/filter/token/claims.h"

struct oauth_jwt {
	json_t *parts; /* the flattened serialization of RFC 7515 7.2.2 */
	json_t *header;
	json_t *claims;
};

/* Reads check->token without verifying it. Returns true, or fails the check. oauth_jwt_exit() is due either way. */
bool oauth_jwt_init(struct oauth_jwt *jwt, struct oauth_check *check);
void oauth_jwt_exit(struct oauth_jwt *jwt);
/*
 * The claims of an access token. issuer is the provider's access_token_issuer, "" if it has none, or NULL while that is
 * unknown and so any may be right. Returns true, or fails the check.
 */
bool oauth_jwt_check_access(const struct oauth_jwt *jwt, struct oauth_check *check, const char *issuer, int64_t now);

#endif
