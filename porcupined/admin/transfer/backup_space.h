/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The free space that a backup may use. On the store's file system, it must leave the node enough to accept mail. */
#ifndef PORCUPINED_ADMIN_TRANSFER_BACKUP_SPACE_H
#define PORCUPINED_ADMIN_TRANSFER_BACKUP_SPACE_H

#include "porcupined/admin/transfer/backup_directory.h"

struct backup_space {
	struct free_space disk;
	const char *path; /* of the backup's directory */
	bool has_refused;
};

/* fd is borrowed, and is a file in the backup's directory. */
void backup_space_init(struct backup_space *space, const struct backup_job *job, int fd);
/*
 * Returns 0 if that many bytes can be written, or -ENOSPC with the missing amount in error. That amount also counts
 * 'estimate', the bytes that probably follow, which alone never refuse a backup.
 */
int backup_space_require(struct backup_space *space, uint64_t bytes, uint64_t estimate, struct keel_buffer *error);
/* The bytes of the snapshot's files that neither the previous backup nor the earlier shards have. */
uint64_t backup_space_needed(const struct store_snapshot *snapshot, const struct store_snapshot_set *previous,
			     const struct store_snapshot_set *earlier);
/* What the other buckets need, if they are like those that need 'bytes'. */
uint64_t backup_space_estimate(uint64_t bytes, unsigned buckets);
/* Requires the space for all local shards of the source together. Blocks. */
int backup_space_survey(struct backup_space *space, struct backup_source *source,
			const struct store_snapshot_set *previous, struct keel_buffer *error);
/* Whether a whole new backup fits once the previous one is deleted. False if that is unknown. Blocks. */
bool backup_space_fits_in_place(struct backup_space *space, struct backup_source *source,
				const struct store_snapshot_set *previous);
/* Calls 'each' for at least one of the source's stores that need no fetching, if there is any. */
int backup_source_each_local(struct backup_source *source, int (*each)(struct store *store, void *arg), void *arg);

#endif
