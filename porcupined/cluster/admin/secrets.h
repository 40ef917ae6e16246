/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_CLUSTER_ADMIN_SECRETS_H
#define PORCUPINED_CLUSTER_ADMIN_SECRETS_H

#include "porcupined/admin/admin.h"

/*
 * Lists the secrets that a removed node keeps, as objects with "secret" and "command", which is null if no command
 * replaces it. Blocks.
 */
json_t *secrets_list(const struct admin *admin);

#endif
