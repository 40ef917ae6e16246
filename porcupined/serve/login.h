/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A client's attempt to log in, whatever protocol it speaks: the account is looked up on the loop, its password checked on a worker. */
#ifndef PORCUPINED_SERVE_LOGIN_H
#define PORCUPINED_SERVE_LOGIN_H

#include <stdbool.h>
#include <stdint.h>

#include "porcupined/auth/address.h"
#include "porcupined/auth/password.h"
#include "porcupined/store/store.h"

struct connection;
struct node;

struct login {
	struct store_account account; /* if found */
	char user[ADDRESS_MAX];       /* canonical, or "" */
	char password[PASSWORD_MAX];
	bool found;
	bool cached; /* the password needs no hashing */
	uint64_t began;
};

/* 0: login_verify() comes next, on a KEEL_WORKER_QUICK if cached, else on a KEEL_WORKER_SLOW. -EAGAIN: too many wait; -EPERM: too many have failed from
 * this address. user, password: copied. */
int login_begin(struct login *l, const struct connection *c, const char *user, const char *password);
/* On a worker: 0, or -EACCES: wrong user or password. Wipes the password. */
int login_verify(struct login *l, struct node *node);
/* On the loop, once it is answered: counts, limits and logs it. result: 0 or -errno; why: its reason's name. */
void login_note(const struct login *l, const struct connection *c, int result, const char *why);

#endif
