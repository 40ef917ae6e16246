/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The settings oauth.*: their validation, and their form in the rules. */
#ifndef PORCUPINED_NODE_OAUTH_SETTINGS_H
#define PORCUPINED_NODE_OAUTH_SETTINGS_H

#include "porcupined/filter/token/check.h"
#include "tools/lib/keel/buffer.h"

struct oauth_rules {
	struct oauth_config config; /* owns its strings */
	char *challenge;            /* the token_challenge of the protocols; NULL without an issuer */
};

/* Returns 0, or -EINVAL with the cause in 'error'. */
int oauth_settings_check(const struct oauth_config *settings, struct keel_buffer *error);
/* Returns 0 or -ENOMEM. oauth_rules_exit() is due either way, and also accepts zeroed rules. */
int oauth_rules_init(struct oauth_rules *rules, const struct oauth_config *settings);
void oauth_rules_exit(struct oauth_rules *rules);

#endif
