/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Logins with a token. Signatures are verified on the node's workers; waits for the provider have their own threads. */
#ifndef PORCUPINED_ACCOUNT_LOGIN_TOKEN_LOGIN_H
#define PORCUPINED_ACCOUNT_LOGIN_TOKEN_LOGIN_H

#include "porcupined/node/scheduler.h"

struct login_client;
struct login;
struct token_logins;

extern const struct job_type token_keys_job;

/* Main thread, like the next two. Returns 0 or -ENOMEM. */
int token_logins_new(struct token_logins **out);
/* After the loops have halted: ends the waits for the provider, whose answers go to the loops' boxes. Accepts NULL. */
void token_logins_stop(struct token_logins *logins);
void token_logins_free(struct token_logins **logins);

/* On the loop, for login_begin(). Returns 0 if l->done() will run, else -EAGAIN. The token is copied. */
int token_login_start(struct login *l, const char *token);

#endif
