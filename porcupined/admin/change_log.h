/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Who has changed what: an entry for each change, as a property of the account and of its domain. The functions block,
 * and do nothing without history.period. See Documentation/design/persons.md.
 */
#ifndef PORCUPINED_ADMIN_CHANGE_LOG_H
#define PORCUPINED_ADMIN_CHANGE_LOG_H

#include "porcupined/admin/admin.h"

/* Records a command that has succeeded. A failure is logged, and becomes a warning in the result. */
void change_log_record(const struct admin *admin, const struct admin_verb *verb, json_t *request, json_t *result);
/* Records a change of the account, or else of the domain, that is no command of its own. client may be NULL. */
void change_log_note(const struct admin *admin, const struct store_account *account, const char *domain,
		     const char *verb, const char *client);
/* The same for an account, with an object of arguments. */
void change_log_note_arguments(const struct admin *admin, const struct store_account *account, const char *verb,
			       const char *client, json_t *arguments);
/* Removes a domain's entries, also without history.period. Returns 0 or -errno. */
int change_log_end(struct mail *mail, const struct store_account *site, const char *domain);

#endif
