/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ties a session to its user's password in the LDAP directory. Local accounts pass. All calls block. */
#ifndef PORCUPINED_ADMIN_SESSION_STAMP_H
#define PORCUPINED_ADMIN_SESSION_STAMP_H

#include "porcupined/admin/session/visitor.h"

enum stamp_state {
	STAMP_CURRENT,
	STAMP_OUTDATED, /* the password has changed, or the entry is gone */
	STAMP_UNKNOWN,  /* the directory does not answer */
};

/* Sets the visitor's stamp after a login with that password. Returns 0, -EACCES or a temporary error. */
int stamp_take(struct visitor *visitor, const char *password);
/* The same after single sign-on, which does not need the directory: a session then lasts until that returns. */
void stamp_take_by_token(struct visitor *visitor);
enum stamp_state stamp_check(const struct visitor *visitor);

#endif
