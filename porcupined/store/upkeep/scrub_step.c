// SPDX-License-Identifier: GPL-2.0-or-later
/* Scrubbing in small steps. No step holds a lock; compaction moves records only to segments with greater ids. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "porcupined/store/log/document.h"
#include "porcupined/store/replica/command.h"
#include "porcupined/store/state.h"
#include "porcupined/store/upkeep/verify.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

/* Returns the id of the first segment from 'id' on that has durable records, or 0. */
static uint64_t segment_next(struct segment_table *table, uint64_t id)
{
	uint64_t found = 0;

	pthread_mutex_lock(&table->lock);
	for (size_t i = 0; !found && i < table->n; i++)
		if (table->rows[i]->id >= id && table->rows[i]->durable_end)
			found = table->rows[i]->id;
	pthread_mutex_unlock(&table->lock);
	return found;
}

static enum verify_result segment_step(struct store *store, struct verify *verify)
{
	struct segment_table *table = &store->segments;
	struct segment *pinned = segment_pin(table, verify->cursor.segment);
	KEEL_AUTO_CLOSE int direct = -1;
	enum verify_result result;
	struct segment segment;

	if (!pinned)
		return VERIFY_DAMAGED;
	segment = segment_copy_of(table, pinned);
	/* A copy has replaced the store since the last step. */
	if (verify->cursor.salt != segment.salt || verify->cursor.offset > segment.durable_end)
		verify->cursor = (struct store_scrub_cursor){ .segment = segment.id, .salt = segment.salt };
	/* Some file systems lack O_DIRECT. */
	direct = segment_open_direct(table->dir, segment.id);
	if (direct >= 0)
		segment.fd = direct;
	verify->segment = &segment;
	result = verify_segment(verify);
	verify->segment = NULL;
	if (segment_is_unlinked(table, segment.id))
		result = VERIFY_DAMAGED;
	segment_unpin(table, pinned);
	return result;
}

bool store_scrub_step(struct store *store, struct store_scrub_cursor *cursor, uint64_t budget, uint64_t *done)
{
	struct verify verify = { .uuid = &store->uuid, .cursor = *cursor, .budget = budget };
	enum verify_result result;
	uint64_t id;

	/* The journal has a replica's unsynced records, but an idle replica would never get them verified. */
	if (!cursor->segment)
		store_sync(store);
	id = segment_next(&store->segments, cursor->segment);
	if (!id) {
		repair_documents(store);
		return true;
	}
	if (id != cursor->segment)
		verify.cursor = (struct store_scrub_cursor){ .segment = id };
	result = segment_step(store, &verify);
	*done += verify.bytes;
	*cursor = result == VERIFY_UNFINISHED ? verify.cursor : (struct store_scrub_cursor){ .segment = id + 1 };
	if (result == VERIFY_DAMAGED) {
		segment_suspect(&store->segments, id);
		store_repair(store);
	}
	return false;
}

static bool document_is_intact(int dir, const char *name)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { .limit = DOCUMENT_SIZE_MAX };
	KEEL_AUTO_CLOSE int fd = openat(dir, name, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return errno != ENOENT && errno != EIO;
	posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	return !keel_disk_read_fd(fd, &text) && !document_verify(&text);
}

static bool manifest_is_damaged(struct store *store)
{
	struct manifest *manifest = &store->manifest;
	bool damaged;

	pthread_mutex_lock(&manifest->lock);
	/* A new store has no manifest yet. */
	damaged = segment_next(&store->segments, 0) && !manifest->frozen && !manifest->dirty &&
		  !document_is_intact(store->dir, MANIFEST_FILE);
	if (damaged)
		manifest->dirty = true;
	pthread_mutex_unlock(&manifest->lock);
	return damaged;
}

unsigned repair_documents(struct store *store)
{
	unsigned found = 0;

	if (!document_is_intact(store->dir, "STORE") && !store_identity_rewrite(store))
		found++;
	if (manifest_is_damaged(store) && !manifest_flush(store))
		found++;
	if (found)
		keel_log(KEEL_LOG_WARNING, "store: repaired a damaged STORE or " MANIFEST_FILE, "store", store->path,
			 NULL);
	keel_count_by(&store_metric.damaged, found);
	keel_count_by(&store_metric.repaired, found);
	return found;
}
