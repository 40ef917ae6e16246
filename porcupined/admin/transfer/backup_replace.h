/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A backup that has no space beside the previous one can take its place, as after a node has joined again. */
#ifndef PORCUPINED_ADMIN_TRANSFER_BACKUP_REPLACE_H
#define PORCUPINED_ADMIN_TRANSFER_BACKUP_REPLACE_H

#include "porcupined/admin/transfer/backup_space.h"

/*
 * Follows a refusal for lack of space, whose text is in error. Deletes the previous backup and frees 'previous', if the
 * job allows that and it helps. Otherwise returns -errno, and may extend the text. Blocks.
 */
int backup_replace(struct backup_job *job, struct backup_space *space, struct backup_source *source,
		   struct store_snapshot_set *previous, struct keel_buffer *error);

#endif
