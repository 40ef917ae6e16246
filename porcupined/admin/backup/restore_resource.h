/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a restore must know of calendars and address books. */
#ifndef PORCUPINED_ADMIN_BACKUP_RESTORE_RESOURCE_H
#define PORCUPINED_ADMIN_BACKUP_RESTORE_RESOURCE_H

#include "porcupined/admin/backup/restore.h"
#include "porcupined/admin/collection/uids.h"

/* For one account. */
struct restore_resources {
	const struct restore *restore;
	const struct store_saved_account *saved;
	struct collection_uids uids;
	bool has_only_new_places; /* starts as false */
};

/* Whether the user has moved the event or card since the backup. Returns 1, 0 or -errno. Blocks. */
int restore_resource_is_moved(struct restore_resources *resources, const struct store_saved_mailbox *mailbox,
			      const struct store_saved_message *message);

/* Gives a collection that is about to be created the title and colour of a saved one, unless the account has kept some. */
int restore_resource_describe(const struct restore_resources *resources, const char *saved_name, const char *name);

#endif
