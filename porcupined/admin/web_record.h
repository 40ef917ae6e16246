/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Properties that hold a JSON object, such as an account's web sessions and second factor. All calls block. */
#ifndef PORCUPINED_ADMIN_WEB_RECORD_H
#define PORCUPINED_ADMIN_WEB_RECORD_H

#include <jansson.h>

#include "porcupined/mail/mail.h"

#define WEB_SESSIONS_KEY "web-sessions"
#define WEB_TOTP_KEY "totp"
#define WEB_RESET_KEY "reset"
#define WEB_RECORD_TIMEOUT_MS 15000 /* outlasts the election of a leader */

/* In all calls for records, the account NULL is the site. */

/* Sets *record, which is empty if the property is absent. Returns 0 or -errno. */
int web_record_read(struct mail *mail, const struct store_account *account, const char *key, json_t **record);
/*
 * Stores what edit() makes of the record, and starts again if another change came first. An empty record is removed.
 * Returns 0 or -errno; a nonzero result of edit() stores nothing and is returned.
 */
int web_record_update(struct mail *mail, const struct store_account *account, const char *key,
		      int (*edit)(json_t *record, void *arg), void *arg);
/* An edit that gives the record the members of another object, and no others. */
int web_record_replace(json_t *record, void *object);
/* Writes nothing if the record is absent. Returns 0 or -errno. */
int web_record_remove(struct mail *mail, const struct store_account *account, const char *key);
/* Writes nothing unless the account has a reset link. Returns 0 or -errno. */
int web_reset_link_end(struct mail *mail, const struct store_account *account);
/* Applies the edit of an account, and ends its sessions and its reset link in the same step. Returns 0 or -errno. */
int web_sessions_end(struct mail *mail, struct mail_edit *edit);

#endif
