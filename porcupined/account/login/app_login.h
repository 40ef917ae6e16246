/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds an application password among those of an account, without blocking the loop. */
#ifndef PORCUPINED_ACCOUNT_LOGIN_APP_LOGIN_H
#define PORCUPINED_ACCOUNT_LOGIN_APP_LOGIN_H

#include "porcupined/account/app_password.h"
#include "porcupined/mail/mail.h"

struct loop;

struct app_login_request {
	const struct store_account *account;
	const char *digest;
	bool records_use;
	/*
	 * error is 0, -ENOENT if the account has no such password, -EKEYREVOKED if it or an account that gave up an
	 * address has had it, or another -errno if that is not known.
	 */
	void (*done)(void *arg, int error);
	void *arg;
};

/* Returns -EINPROGRESS if done() follows on the loop, else its error. The request and what it points to are copied. */
int app_login_find(struct loop *loop, const struct app_login_request *request);

#endif
