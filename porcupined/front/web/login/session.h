/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sessions, which are stored with their account so that every node knows them. All calls block. */
#ifndef PORCUPINED_FRONT_WEB_LOGIN_SESSION_H
#define PORCUPINED_FRONT_WEB_LOGIN_SESSION_H

#include "porcupined/front/web/login/exchange.h"

enum session_state {
	SESSION_ABSENT,
	SESSION_AWAITS_CODE, /* of the second factor */
	SESSION_ACTIVE,
	SESSION_UNKNOWN, /* the store has not answered */
};

/* Sets the exchange's account, stamp and by_token from its cookie. */
enum session_state session_load(struct exchange *exchange);

/* Each returns 0 or -errno. */

/* Starts a session of the exchange's account, with a new cookie. */
int session_start(struct exchange *exchange, enum session_state state);
int session_end(struct exchange *exchange);
int session_end_others(struct exchange *exchange);

#endif
