/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of a login that ask the LDAP directory. They block, and run on the directory's threads. */
#ifndef PORCUPINED_ACCOUNT_LOGIN_DIRECTORY_LOGIN_H
#define PORCUPINED_ACCOUNT_LOGIN_DIRECTORY_LOGIN_H

#include "porcupined/account/login/login.h"

/* Fills l->account for l->name. Returns 0, -ENOENT, or a temporary error and may then set l->obstacle. */
int directory_login_find(struct login *l);
/* The same for a login that has an account already, which it keeps unless the name is another user's. */
int directory_login_find_name(struct login *l);
/* Checks l->password for the user with that ID. Returns 0, -EACCES, or -EAGAIN with l->obstacle. */
int directory_login_verify(struct login *l, const char *id);

#endif
