/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sessions, which are stored with their account so that every node knows them. All calls block. */
#ifndef PORCUPINED_ADMIN_SESSION_SESSION_H
#define PORCUPINED_ADMIN_SESSION_SESSION_H

#include "porcupined/admin/session/visitor.h"

enum session_state {
	SESSION_ABSENT,
	SESSION_AWAITS_CODE, /* of the second factor */
	SESSION_ACTIVE,
	SESSION_UNKNOWN, /* the store has not answered */
};

/* Sets the visitor's account, stamp and by_token from its cookie. */
enum session_state session_load(struct visitor *visitor);
/* The same from an entry of the account's record of sessions, which may be NULL. The account must be set. */
enum session_state session_read(struct visitor *visitor, const json_t *session);
/* Returns the entry for the visitor's cookie, or NULL. */
json_t *session_find(const struct visitor *visitor, const json_t *sessions);
/* In Unix seconds. */
json_int_t session_expiry(const json_t *session);

/* Each returns 0 or -errno. */

/* web_record_update() for the sessions of the visitor's account. */
int sessions_update(struct visitor *visitor, int (*edit)(json_t *sessions, void *arg), void *arg);
/* Starts a session of the visitor's account, with a new cookie. At the portal, ends the session of the old cookie. */
int session_start(struct visitor *visitor, enum session_state state);
int session_end(struct visitor *visitor);
int session_end_others(struct visitor *visitor);

/*
 * A new password ends all sessions of the account. This spares the visitor's own, if that is the password now. After an
 * error, the user logs in again.
 */
void session_keep(struct visitor *visitor, const char *password);

#endif
