/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The free space that a backup may use. On the store's file system, it must leave the node enough to accept mail. */
#ifndef PORCUPINED_ADMIN_TRANSFER_BACKUP_SPACE_H
#define PORCUPINED_ADMIN_TRANSFER_BACKUP_SPACE_H

#include "porcupined/admin/transfer/backup_directory.h"

struct backup_space {
	int fd;           /* borrowed; a file in the backup's directory */
	const char *path; /* of that directory */
	uint64_t reserve; /* bytes that must stay free; 0 unless the store shares the space */
};

void backup_space_init(struct backup_space *space, const struct backup_job *job, int fd);
/* Whether that many bytes can be written. True if the file system does not report its space. */
bool backup_space_has(const struct backup_space *space, uint64_t bytes);
/*
 * The same, but returns 0, or -ENOSPC with the missing amount in error. That amount also counts 'estimate', the bytes
 * that probably follow, which alone never refuse a backup.
 */
int backup_space_require(const struct backup_space *space, uint64_t bytes, uint64_t estimate,
			 struct keel_buffer *error);
/* The bytes of the snapshot's files that neither the previous backup nor the earlier shards have. */
uint64_t backup_space_needed(const struct store_snapshot *snapshot, const struct store_snapshot_set *previous,
			     const struct store_snapshot_set *earlier);
/* What the other buckets need, if they are like those that need 'bytes'. */
uint64_t backup_space_estimate(uint64_t bytes, unsigned buckets);
/* Requires the space for all local shards of the source together. Blocks. */
int backup_space_survey(const struct backup_space *space, struct backup_source *source,
			const struct store_snapshot_set *previous, struct keel_buffer *error);

#endif
