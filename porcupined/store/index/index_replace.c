// SPDX-License-Identifier: GPL-2.0-or-later
/* Replaces the rows of an index that is in use. Readers finish on the old LMDB environment, which is closed later. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "porcupined/store/index/index.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/heap.h"

struct index_retired {
	struct index_retired *next;
	MDB_env *env;
	size_t readers;
};

int index_replace(struct index *ix, struct index *next)
{
	struct index_retired *retired = malloc(sizeof(*retired));
	/* The old files are still open, so removing their names takes no time. A crash here costs a rebuild. */
	int r = retired ? keel_disk_remove(ix->path) : -ENOMEM;

	keel_assert(!next->readers && !memcmp(ix->dbi, next->dbi, sizeof(ix->dbi)));
	ix->signature = 0;
	if (!r && (rename(next->path, ix->path) || dup3(next->dir, ix->dir, O_CLOEXEC) < 0))
		r = -errno;
	if (r) {
		free(retired);
		return r;
	}
	if (ix->distrusted || next->distrusted)
		index_distrust(ix);
	if (next->damaged)
		index_damage(ix, "the index of a split is damaged");
	ix->writes += 2;
	ix->signature = next->signature;
	for (struct index_scan *scan = ix->scans; scan; scan = scan->next)
		*scan = (struct index_scan){ .table = scan->table, .next = scan->next };
	while (next->n_idle)
		mdb_txn_abort(next->idle[--next->n_idle]);
	mdb_env_set_userctx(next->env, ix);

	pthread_mutex_lock(&ix->lock);
	while (ix->n_idle)
		mdb_txn_abort(ix->idle[--ix->n_idle]);
	*retired = (struct index_retired){ ix->retired, ix->env, ix->readers };
	ix->retired = retired;
	ix->env = keel_take(next->env);
	ix->readers = 0;
	__atomic_store_n(&ix->covered, next->covered, __ATOMIC_RELEASE);
	pthread_mutex_unlock(&ix->lock);
	index_close(next, false);
	return 0;
}

void index_reader_leave(struct index *ix, const MDB_env *env)
{
	size_t *readers = &ix->readers;

	pthread_mutex_lock(&ix->lock);
	for (struct index_retired *retired = ix->retired; retired; retired = retired->next)
		if (retired->env == env)
			readers = &retired->readers;
	keel_assert(*readers);
	--*readers;
	pthread_mutex_unlock(&ix->lock);
}

static struct index_retired *retired_take_unused(struct index *ix)
{
	struct index_retired **at = &ix->retired, *retired;

	pthread_mutex_lock(&ix->lock);
	while (*at && (*at)->readers)
		at = &(*at)->next;
	retired = *at;
	if (retired)
		*at = retired->next;
	pthread_mutex_unlock(&ix->lock);
	return retired;
}

void index_retired_close(struct index *ix)
{
	for (struct index_retired *retired; (retired = retired_take_unused(ix));) {
		mdb_env_close(retired->env);
		free(retired);
		keel_heap_trim();
	}
}
