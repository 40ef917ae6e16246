/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The user of a logged-in session: counted against limits.sessions_per_user, and logged out when the account changes. */
#ifndef PORCUPINED_ACCOUNT_LOGIN_USER_H
#define PORCUPINED_ACCOUNT_LOGIN_USER_H

#include "porcupined/account/login/client.h"
#include "porcupined/mail/value/owner.h"

struct login;
struct store_account;

/* A 64-bit key for the limits, from a text and a number. Clients cannot predict collisions. */
uint64_t user_key(const char *text, uint64_t number);

/* Whether the account's second factor keeps its own password out of the mail protocols. */
bool user_needs_app_password(const struct login_client *c, const struct store_account *account);
/*
 * Attaches the account that the login's client has proved to be. Returns 0; -EUSERS at the limit of sessions; -EAGAIN if
 * the account has changed since it was read, or memory is short. entered: the account that a master user logs in as, or
 * NULL.
 */
int user_attach(const struct login *login, const struct store_account *entered);
/*
 * False once the account is removed or locked, has another password, or no longer accepts the session's; for a master
 * user also once it has lost that right, or the entered account is gone. Sets loop->review_due if the question must be
 * repeated.
 */
bool user_is_valid(struct login_client *c);

#endif
