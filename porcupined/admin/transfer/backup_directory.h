/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A backup's directory, as writing and restoring both use it. */
#ifndef PORCUPINED_ADMIN_TRANSFER_BACKUP_DIRECTORY_H
#define PORCUPINED_ADMIN_TRANSFER_BACKUP_DIRECTORY_H

#include "porcupined/store/backup/snapshot.h"
#include "porcupined/admin/transfer/backup.h"

#define DESCRIPTION "BACKUP"
#define DESCRIPTION_SIZE_MAX (256u << 20)
#define SEGMENTS "segments"
#define SETTINGS "SETTINGS"
#define LOCK "lock"
#define PARTIAL "partial.tmp"   /* the file being written */
#define UNFINISHED "unfinished" /* exists while all segment files are those of an incomplete first backup */
#define NAME_SIZE 80

void backup_segment_name(const struct store_snapshot_segment *segment, char name[NAME_SIZE]);
const struct store_snapshot_segment *backup_segment_find(const struct store_snapshot_set *set, size_t n,
							 const struct store_snapshot_segment *key);
/* Appends "cannot OPERATION DIRECTORY/NAME: cause" to error, and returns r. */
int backup_fail(const struct backup_job *job, const char *operation, const char *name, int r,
		struct keel_buffer *error);
int backup_lock(const struct backup_job *job, int operation, int *fd);
int backup_description_read(const struct backup_job *job, struct store_snapshot_set *set);
/* Returns the descriptor of a new PARTIAL, or -errno. */
int backup_partial_create(const struct backup_job *job);
/* Writes the set's description as PARTIAL, durably. */
int backup_description_stage(const struct backup_job *job, const struct store_snapshot_set *set);
/*
 * Removes the segment files that the set does not use, except for those in 'spared', which is NULL or a result of
 * keel_files_list(). Files with other names are not the backup's.
 */
int backup_prune(const struct backup_job *job, const struct store_snapshot_set *set, const struct keel_buffer *spared);
/* Sets the job's time, and the number and size of the distinct files. */
void backup_describe(struct backup_job *job, const struct store_snapshot_set *set);

#endif
