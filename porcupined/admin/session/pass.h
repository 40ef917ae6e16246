/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passes, with which the webmail logs in for a session of the portal. See Documentation/design/webmail.md. */
#ifndef PORCUPINED_ADMIN_SESSION_PASS_H
#define PORCUPINED_ADMIN_SESSION_PASS_H

#include "porcupined/admin/session/visitor.h"
#include "porcupined/mail/value/account_ref.h"

#define PASS_LENGTH ((size_t)2 * VISIT_SECRET_LENGTH) /* the portal's code, then the webmail's secret */

enum pass_verdict {
	PASS_VALID,
	PASS_REFUSED,
	PASS_UNKNOWN, /* the store or the LDAP directory does not answer */
};

struct pass {
	char reference[ACCOUNT_REF_SIZE]; /* the account's person */
	char text[PASS_LENGTH + 1];
	int64_t expires; /* Unix seconds; set by a valid check */
};

/* Blocks. The visitor has only its node and rules, and gets the account of a valid pass. */
enum pass_verdict pass_check(struct visitor *visitor, struct pass *pass);

#endif
