/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * A second factor protects the mail too: after a period, or the user's confirmation, the mail protocols refuse the
 * account's own password. See Documentation/design/console.md. Calls block, and return 0 or -errno.
 */
#ifndef PORCUPINED_ADMIN_OWN_PASSWORD_H
#define PORCUPINED_ADMIN_OWN_PASSWORD_H

#include <jansson.h>

#include "porcupined/mail/mail.h"

#define OWN_PASSWORD_PERIOD_SECONDS (UINT64_C(14) * 86400)

/* An account and its second factor, as they were read. */
struct own_password_state {
	struct store_account account;
	json_t *factor; /* the record; NULL if the account has none */
	uint64_t lsn;   /* of that record */
	uint64_t until; /* Unix seconds at which the period ends; 0 if it has not begun */
	char *text;     /* the value of the edit from own_password_period_begin() */
};

/* Whether second factors protect the mail now. 'setting' is an enum own_password. Never waits. */
bool own_password_follows_factor(struct mail *mail, int setting);

int own_password_read(struct own_password_state *state, struct mail *mail, const struct store_account *account);
void own_password_exit(struct own_password_state *state);
/* Adds a period that begins now to the record of a second factor. Returns its end, or 0 without memory. */
uint64_t own_password_period_add(json_t *factor);
/* Sets state->until, and an edit that stores it unless the record has changed. The edit is valid as long as the state. */
int own_password_period_begin(struct own_password_state *state, struct store_property_edit *edit);
/* Sets STORE_ACCOUNT_WEB_PASSWORD, which needs a factor. -ESTALE: the account or its factor has changed. */
int own_password_restrict(struct mail *mail, struct own_password_state *state);
/* Clears that flag, unless the account has a second factor. */
int own_password_release(struct mail *mail, const struct store_account *account);

#endif
