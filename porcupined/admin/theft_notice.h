/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Notifies the postmaster of the mail that the help desk has held by securing an account, and cannot release. */
#ifndef PORCUPINED_ADMIN_THEFT_NOTICE_H
#define PORCUPINED_ADMIN_THEFT_NOTICE_H

#include "porcupined/admin/admin.h"

struct rules;

/* Blocks. For any verb that has succeeded for a principal. A failure adds a warning to the result. */
void theft_notice_send(const struct admin *admin, const struct rules *rules, const struct admin_verb *verb,
		       json_t *result);

#endif
