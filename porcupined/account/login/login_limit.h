/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Applies the bounds of guess.h to a login. On its loop. */
#ifndef PORCUPINED_ACCOUNT_LOGIN_LOGIN_LIMIT_H
#define PORCUPINED_ACCOUNT_LOGIN_LOGIN_LIMIT_H

#include "porcupined/account/login/login.h"

/* Sets l->guess for the user that is known so far. hash: see struct guess_request. */
void login_limit_init(struct login *l, const char *hash);
/* Returns -EPERM and sets l->limit if the verdict is a refusal, else 0. */
int login_limit_apply(struct login *l, enum guess_verdict verdict);
/* Before work that checks no password, such as a search of the directory. Returns as login_limit_apply(). */
int login_limit_check_rates(struct login *l);

#endif
