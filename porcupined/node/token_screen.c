// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/token_screen.h"

void token_screen_code(struct codec *c, struct token_screen *screen)
{
	struct oauth_config *config = &screen->config;
	char **const texts[] = { &config->issuer, &config->audience, &config->scope, &config->username_claim,
				 &config->id_claim };

	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		codec_text(c, (const char **)texts[i]);
	codec_bool(c, &config->trust_unverified_email);
	codec_text(c, &screen->token);
	codec_optional_text(c, &screen->access_issuer);
	codec_u64(c, &screen->now);
}
