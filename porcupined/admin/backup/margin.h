/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef PORCUPINED_ADMIN_BACKUP_MARGIN_H
#define PORCUPINED_ADMIN_BACKUP_MARGIN_H

#include "porcupined/admin/admin.h"
#include "porcupined/store/free_space.h"

/* What a backup or an export leaves to this node's stores. It borrows admin. */
struct store_margin margin_get(const struct admin *admin);

#endif
