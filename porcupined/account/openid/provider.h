/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The provider's cache, for the other files of this directory. Any thread; the calls with a check block. */
#ifndef PORCUPINED_ACCOUNT_OPENID_PROVIDER_H
#define PORCUPINED_ACCOUNT_OPENID_PROVIDER_H

#include "porcupined/account/openid/https.h"
#include "porcupined/account/openid/jwt.h"

struct oauth_https *oauth_provider_https(struct oauth_provider *provider);
/* Returns a reference to the provider's metadata; or NULL, with the check failed. */
json_t *oauth_provider_discover(struct oauth_provider *provider, struct oauth_check *check);
/* Sets the verdict by the signature alone. */
void oauth_provider_verify(struct oauth_provider *provider, struct oauth_check *check, const struct oauth_jwt *jwt);

#endif
