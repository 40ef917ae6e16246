/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The authorization code flow of OpenID Connect, with PKCE (RFC 7636). Any thread. */
#ifndef PORCUPINED_ACCOUNT_OPENID_FLOW_H
#define PORCUPINED_ACCOUNT_OPENID_FLOW_H

#include "porcupined/account/openid/oauth.h"
#include "tools/lib/keel/buffer.h"

#define OAUTH_FLOW_VALUE_SIZE 65

struct oauth_flow {
	/* The caller sets these after the init, alike for both steps. */
	char state[OAUTH_FLOW_VALUE_SIZE], nonce[OAUTH_FLOW_VALUE_SIZE], verifier[OAUTH_FLOW_VALUE_SIZE];
	char redirect_uri[320];
	bool reauthenticates; /* the provider must not rely on its own session */

	struct oauth_provider *provider;
	struct oauth_config config;
	struct oauth_check check;
	int64_t authenticated; /* Unix seconds at which the user has last proved itself to the provider; 0 if unknown */
};

/* Borrows both. The provider must not also check access tokens, whose settings differ. */
void oauth_flow_init(struct oauth_flow *flow, struct oauth_provider *provider, const struct oauth_config *config);

/* Both block, and return false with the verdict and its cause in flow->check. */

/* Appends the URL of the provider's login page. */
bool oauth_flow_begin(struct oauth_flow *flow, struct keel_buffer *url);
/* Redeems the code with which the browser has returned, and sets flow->check.user. */
bool oauth_flow_finish(struct oauth_flow *flow, const char *code);

#endif
