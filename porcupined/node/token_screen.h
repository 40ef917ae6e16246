/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The request of the task CONFINED_TOKEN. Its reply is the cause for a refusal, or "". */
#ifndef PORCUPINED_NODE_TOKEN_SCREEN_H
#define PORCUPINED_NODE_TOKEN_SCREEN_H

#include "porcupined/filter/token/check.h"
#include "porcupined/mail/codec.h"

struct token_screen {
	struct oauth_config config; /* only the members that decide on claims */
	const char *token;          /* without its signature, and so of no use to the front */
	const char *access_issuer;  /* see oauth_jwt_check_access() */
	uint64_t now;
};

/* As the functions of mail/codec.h. */
void token_screen_code(struct codec *c, struct token_screen *screen);

#endif
