/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The accounts in a table with a heading. No I/O. */
#ifndef PORCUPINED_ADMIN_USER_ACCOUNT_SHEET_H
#define PORCUPINED_ADMIN_USER_ACCOUNT_SHEET_H

#include <jansson.h>

#include "tools/lib/keel/buffer.h"

#define ACCOUNT_SHEET_ROWS_MAX 100000
#define ACCOUNT_SHEET_HEADING "a heading with a column such as \"Address\" or \"Email\""

/*
 * Appends an object to rows for each account: its "line", whether it is "suspended", and as "request" the members of a
 * user.add. Appends a string to notes for each part that is ignored. domain, which may be NULL, completes bare user
 * names. Returns 0; -ENOMSG if the file has no heading; or -errno with error.
 */
int account_sheet_parse(const void *data, size_t n, const char *domain, json_t *rows, json_t *notes,
			struct keel_buffer *error);

#endif
