/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What ends with a domain besides its addresses. Functions block, and return 0 or -errno. */
#ifndef PORCUPINED_ADMIN_DOMAIN_DOMAIN_END_H
#define PORCUPINED_ADMIN_DOMAIN_DOMAIN_END_H

#include "porcupined/admin/admin.h"

/* Takes the domain out of all roles and API tokens, and appends a row as from references_publish() for each. */
int domain_rights_end(const struct admin *admin, const char *domain, json_t *rows);
/*
 * Hides all that has happened so far from the principals who will be limited to the domain, and drops its limits. With
 * is_return, the domain is about to be added, and nothing happens unless it has been removed before.
 */
int domain_history_end(const struct admin *admin, const char *domain, bool is_return);
/* Sets *end to the Unix time of that end, or to 0. */
int domain_end_read(const struct admin *admin, const char *domain, uint64_t *end);
/* Whether something of that address and time, in Unix seconds, is from before that end. Returns 1, 0 or -errno. */
int domain_history_hides(const struct admin *admin, const char *address, uint64_t time);
/* Whether the domain has been removed since that time: 1, 0 or -errno. is_added, if given: and an operator has added it. */
int domain_has_ended(const struct admin *admin, const char *domain, uint64_t since, bool *is_added);
/* Takes such domains out of the account's role. */
int domain_role_reduce(const struct admin *admin, const struct store_account *account, uint64_t since);
/* Records that the domain's users are about to be removed with it, to distinguish them from those who left earlier. */
int domain_removal_record(const struct admin *admin, const char *domain);
/* Whether an account that was removed at that Unix time left before its domain's other users: 1, 0 or -errno. */
int domain_removal_follows(const struct admin *admin, const char *domain, uint64_t removed);

#endif
