// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/transfer/backup_replace.h"

#include <errno.h>

#include "tools/lib/keel/cleanup.h"

static int source_store_check(struct store *store, void *arg)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot snapshot = { 0 };
	const struct backup_job *job = arg;
	uint64_t done = 0;
	int r = store_snapshot_take(store, &snapshot);

	for (size_t i = 0; !r && i < snapshot.n; i++) {
		if (job->progress && job->progress(done, snapshot.size, job->arg))
			return -ECANCELED;
		r = store_snapshot_check(&snapshot, &snapshot.segments[i], job->findings);
		done += snapshot.segments[i].size;
	}
	return r;
}

static int previous_delete(const struct backup_job *job, struct store_snapshot_set *previous)
{
	/* With this mark, the next run removes the files that a kill leaves without their description. */
	KEEL_AUTO_CLOSE int mark = keel_files_create(job->files, UNFINISHED);
	int r;

	if (mark < 0 && mark != -EEXIST)
		return mark;
	r = keel_files_unlink(job->files, DESCRIPTION);
	if (r)
		return r;
	store_snapshot_set_free(previous);
	r = keel_files_sync(job->files);
	if (!r)
		r = backup_prune(job, previous, NULL);
	/* Some file systems count the space as free only after a commit. */
	return r ? r : keel_files_sync(job->files);
}

int backup_replace(struct backup_job *job, struct backup_space *space, struct backup_source *source,
		   struct store_snapshot_set *previous, struct keel_buffer *error)
{
	int r;

	if (!backup_space_fits_in_place(space, source, previous))
		return -ENOSPC;
	if (!job->may_replace) {
		keel_buffer_puts(error,
				 "; or run porcupinectl backup with --replace, which first deletes the earlier backup");
		return -ENOSPC;
	}
	keel_buffer_clear(error);
	/* The previous backup may hold the only intact copy of a damaged message. */
	r = backup_source_each_local(source, source_store_check, job);
	if (r == -EBADMSG) {
		keel_buffer_printf(error,
				   "cannot replace the backup in %s: the store is damaged; run porcupinectl scrub",
				   job->files->path);
		return r;
	}
	if (!r)
		r = previous_delete(job, previous);
	return r ? backup_fail(job, "replace the backup in", "", r, error) : 0;
}
