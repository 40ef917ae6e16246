/* SPDX-License-Identifier: GPL-2.0-or-later */
/* With auth.fresh_proof, an account's owner learns of a new application password or forward. */
#ifndef PORCUPINED_ADMIN_OWNER_NOTICE_H
#define PORCUPINED_ADMIN_OWNER_NOTICE_H

#include "porcupined/admin/admin.h"

struct rules;

/* Blocks. For a principal's command that has succeeded; a failure becomes a warning in its result. */
void owner_notice_send(const struct admin *admin, const struct rules *rules, const struct admin_verb *verb,
		       json_t *request, json_t *result);

#endif
