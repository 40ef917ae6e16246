/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The provider's cache, for the other files of this directory. Any thread; the calls with a check block. */
#ifndef PORCUPINED_ACCOUNT_OPENID_PROVIDER_H
#define PORCUPINED_ACCOUNT_OPENID_PROVIDER_H

#include "porcupined/account/openid/https.h"
#include "porcupined/account/openid/signature.h"

struct oauth_https *oauth_provider_https(struct oauth_provider *provider);
/* Returns a reference to the provider's metadata; or NULL, with the check failed. */
json_t *oauth_provider_discover(struct oauth_provider *provider, struct oauth_check *check);
/* Does not block. Appends access_token_issuer, if the provider has one. Returns false without metadata. */
bool oauth_provider_access_issuer(struct oauth_provider *provider, const struct oauth_config *config,
				  struct keel_buffer *out);
/* Sets the verdict by the signature of check->token alone. */
void oauth_provider_verify(struct oauth_provider *provider, struct oauth_check *check);

#endif
