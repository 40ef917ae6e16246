/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The pages of the second factor. */
#ifndef PORCUPINED_FRONT_WEB_LOGIN_SECOND_FACTOR_H
#define PORCUPINED_FRONT_WEB_LOGIN_SECOND_FACTOR_H

#include "porcupined/front/web/login/exchange.h"

#define SECOND_FACTOR_PATH "/second-factor"
/* Markup whose input tag and div the caller closes. */
#define SECOND_FACTOR_INPUT \
	"<div class=field><label for=code>Code from your authenticator app</label>" \
	"<input id=code type=text name=code inputmode=numeric autocomplete=one-time-code required"

/* The page on which users turn it on and off. */
void second_factor_serve(struct visit *visit);

#endif
