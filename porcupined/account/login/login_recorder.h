/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adds successful logins to their accounts' histories, in the background: no login waits for that or fails with it. */
#ifndef PORCUPINED_ACCOUNT_LOGIN_LOGIN_RECORDER_H
#define PORCUPINED_ACCOUNT_LOGIN_LOGIN_RECORDER_H

#include <stdbool.h>

struct node;
struct store_account;

/* Main thread. Returns 0 or -errno. */
int login_recorder_start(struct node *node);
/* Follows a change of auth.login_history. */
void login_recorder_enable(bool enable);
/* Main thread, after mail_stop(). node->box must run once more. */
void login_recorder_stop(void);
/* Any thread; does not block. method is "password", "app-password", "token" or "master". */
void login_recorder_note(const struct store_account *account, const char *protocol, const char *client,
			 const char *method);

#endif
