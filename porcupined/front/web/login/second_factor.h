/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The second factor of the exchange's account. All calls block. */
#ifndef PORCUPINED_FRONT_WEB_LOGIN_SECOND_FACTOR_H
#define PORCUPINED_FRONT_WEB_LOGIN_SECOND_FACTOR_H

#include "porcupined/front/web/login/exchange.h"

#define SECOND_FACTOR_PATH "/second-factor"
/* Markup whose input tag and div the caller closes. */
#define SECOND_FACTOR_INPUT \
	"<div class=field><label for=code>Code from your authenticator app</label>" \
	"<input id=code type=text name=code inputmode=numeric autocomplete=one-time-code required"

/* By auth.second_factor. A login at the OpenID provider follows the provider's rules. Does not block. */
bool second_factor_is_required(const struct visit *visit);
/* Returns 0 or -errno. */
int second_factor_find(const struct exchange *exchange, bool *enabled);
/* Uses up the field "code". Returns NULL; or a sentence for the user, and sets the visit's status. */
const char *second_factor_verify(struct exchange *exchange);
/* The page on which users turn it on and off. */
void second_factor_serve(struct visit *visit);

#endif
