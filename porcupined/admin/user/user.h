/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The creation of an account, for commands other than user.add. */
#ifndef PORCUPINED_ADMIN_USER_USER_H
#define PORCUPINED_ADMIN_USER_USER_H

#include "porcupined/admin/admin.h"

/* Runs a request of user.add. The account has the STORE_ACCOUNT_ flags from its start. Blocks; 0 or -errno. */
int user_create(const struct admin *admin, json_t *request, uint32_t flags, json_t **result, struct keel_buffer *error);

#endif
