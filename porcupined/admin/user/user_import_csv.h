/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Accounts from a table. */
#ifndef PORCUPINED_ADMIN_USER_USER_IMPORT_CSV_H
#define PORCUPINED_ADMIN_USER_USER_IMPORT_CSV_H

#include "porcupined/admin/verb.h"

/* As a verb, on UTF-8 with LF and the request's "domain", "domains" and "dry_run". -ENOMSG, without error: no table. */
int user_import_sheet(const struct admin *admin, const char *text, json_t *request, json_t **result,
		      struct keel_buffer *error);

#endif
