/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Logins of browsers, under the limits of the mail protocols and with their log lines. */
#ifndef PORCUPINED_ACCOUNT_LOGIN_WEB_LOGIN_H
#define PORCUPINED_ACCOUNT_LOGIN_WEB_LOGIN_H

#include "porcupined/account/login/client.h"

struct node;
struct oauth_check;
struct store_account;

/* Main thread, while the services run. The client must not outlast them. */
void web_client_init(struct login_client *client, struct node *node, bool is_portal, const struct sockaddr *address);
void web_client_exit(struct login_client *client);
bool web_login_owns(const struct login_client *c);

/*
 * Blocks until a loop has checked the password, and reports a failure. Errors as from login_begin(); -ENOKEY for an
 * application password or a master login.
 */
int web_login_verify(const struct login_client *client, const char *name, const char *password,
		     struct store_account *account);
/* Finds the account of a user for whom the OpenID provider vouches. Blocks. -ENOENT, reported: there is none. */
int web_login_find(const struct login_client *client, const struct oauth_check *check, struct store_account *account);
/* Any thread: counts and logs a complete login. */
void web_login_note(const struct login_client *client, const struct store_account *account, bool by_token);
/* Any thread: logs and traces a refusal. fail2ban counts those that are guesses. */
void web_login_note_refusal(const struct login_client *client, const char *user, const char *why, bool is_guess);

#endif
