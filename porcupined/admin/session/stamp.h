/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ties a session to its user's password in the LDAP directory. Local accounts pass. All calls block. */
#ifndef PORCUPINED_ADMIN_SESSION_STAMP_H
#define PORCUPINED_ADMIN_SESSION_STAMP_H

#include "porcupined/admin/session/visitor.h"

/* Sets the visitor's stamp after a login with that password. Returns 0, -EACCES or a temporary error. */
int stamp_take(struct visitor *visitor, const char *password);
/* The same after single sign-on, which does not need the directory. */
void stamp_take_by_token(struct visitor *visitor);
/* Whether the password has changed since. False while the directory does not answer. */
bool stamp_is_outdated(const struct visitor *visitor);

#endif
