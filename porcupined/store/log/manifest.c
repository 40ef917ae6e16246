// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/log/manifest.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "porcupined/store/log/document.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/disk.h"
#include "tools/lib/keel/log.h"

#define MANIFEST_VERSION 1

static const uint64_t *ids_of(const struct keel_buffer *buffer, size_t *n)
{
	*n = buffer->len / sizeof(uint64_t);
	return (const uint64_t *)(const void *)buffer->data;
}

static bool ids_contain(const struct keel_buffer *buffer, uint64_t id)
{
	size_t n;
	const uint64_t *ids = ids_of(buffer, &n);

	for (size_t i = 0; i < n; i++)
		if (ids[i] == id)
			return true;
	return false;
}

int manifest_write(int dir, const struct manifest_entry *entries, size_t n, const struct keel_buffer *lost, bool renew)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	size_t n_lost = 0;
	const uint64_t *lost_ids = lost ? ids_of(lost, &n_lost) : NULL;

	keel_buffer_printf(&text, "osnc-manifest %x\nrenew-uidvalidity %d\n", MANIFEST_VERSION, renew);
	for (size_t i = 0; i < n; i++)
		keel_buffer_printf(&text, "segment %016" PRIx64 " %" PRIx64 "\n", entries[i].id, entries[i].end);
	for (size_t i = 0; i < n_lost; i++)
		keel_buffer_printf(&text, "lost %016" PRIx64 "\n", lost_ids[i]);
	return document_seal(&text) ? text.failed : keel_disk_replace_in(dir, MANIFEST_FILE, text.data, text.len);
}

static int manifest_parse(struct manifest *manifest, const char *at, struct segment_table *table)
{
	uint64_t value[2];

	if (!document_line_parse(&at, "osnc-manifest", value, 1) || value[0] != MANIFEST_VERSION ||
	    !document_line_parse(&at, "renew-uidvalidity", value, 1))
		return -EBADMSG;
	manifest->renew = value[0];
	while (*at) {
		int r = -EBADMSG;

		if (document_line_parse(&at, "segment", value, 2))
			r = keel_buffer_append(&manifest->listed, &(struct manifest_entry){ value[0], value[1] },
					       sizeof(struct manifest_entry));
		else if (document_line_parse(&at, "lost", value, 1))
			r = keel_buffer_append(&manifest->lost, value, sizeof(*value));
		if (r)
			return r;
		/* A new segment must not take the name of one that may come back. */
		if (value[0] >= table->next_id)
			table->next_id = value[0] + 1;
	}
	return 0;
}

/* The LSNs and UIDs of a lost segment may have been assigned again, so it cannot rejoin the log. */
static int manifest_reject_lost(struct store *store, struct keel_buffer *error)
{
	for (size_t i = 0; i < store->segments.n; i++) {
		const uint64_t id = store->segments.rows[i]->id;

		if (!ids_contain(&store->manifest.lost, id))
			continue;
		keel_buffer_printf(error,
				   "%s/%016" PRIx64 ".seg: the store has continued without this segment since its loss "
				   "was accepted; move the file to quarantine/",
				   store->segments.path, id);
		return -EBADMSG;
	}
	return 0;
}

/* Renames a quarantined file to NAME.1, or the next free number, so that it gives up no other segment of its name. */
static int quarantine_rename(int dir, const char *name)
{
	char renamed[64];
	unsigned n = 0;

	do
		snprintf(renamed, sizeof(renamed), "%.20s.%u", name, ++n);
	while (!faccessat(dir, renamed, F_OK, 0));
	if (renameat(dir, name, dir, renamed) || fsync(dir))
		return -errno;
	keel_log(KEEL_LOG_NOTICE, "store: renamed a quarantined file that has the name of a file in log/", "file",
		 renamed, NULL);
	return 0;
}

/* A store without a manifest may have reused the ID of a quarantined segment, or be about to. */
static int quarantine_reserve_ids(struct store *store)
{
	const int fd = openat(store->dir, "quarantine", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct segment_table *table = &store->segments;
	const struct dirent *entry;
	DIR *dir;
	int r = 0;

	if (fd < 0)
		return errno == ENOENT || errno == ENOTDIR ? 0 : -errno;
	dir = fdopendir(fd);
	if (!dir) {
		close(fd);
		return -ENOMEM;
	}
	while (!r && (entry = readdir(dir))) {
		char *end;
		const uint64_t id = strtoull(entry->d_name, &end, 16);

		if (end != entry->d_name + 16 || strcmp(end, ".seg") != 0 || id > INT64_MAX)
			continue;
		if (id >= table->next_id)
			table->next_id = id + 1;
		if (!faccessat(table->dir, entry->d_name, F_OK, 0))
			r = quarantine_rename(fd, entry->d_name);
	}
	closedir(dir);
	return r;
}

static void manifest_apply(struct store *store)
{
	const struct manifest_entry *listed = (const void *)store->manifest.listed.data;

	for (size_t i = 0; i < store->manifest.listed.len / sizeof(*listed); i++) {
		struct segment *segment = segment_find(&store->segments, listed[i].id);

		if (segment)
			segment->listed_end = listed[i].end;
	}
}

int manifest_load(struct store *store, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { .limit = DOCUMENT_SIZE_MAX };
	struct manifest *manifest = &store->manifest;
	int r = quarantine_reserve_ids(store);

	/* No reason to refuse the start: the operator may have created the directory as another user. */
	if (r)
		keel_log(KEEL_LOG_WARNING, "store: cannot check the names in quarantine/", "error", strerror(-r), NULL);
	r = keel_disk_read(store->dir, MANIFEST_FILE, &text);
	if (!r)
		r = document_verify(&text);
	if (!r)
		r = manifest_parse(manifest, (const char *)text.data, &store->segments);
	if (!r) {
		manifest_apply(store);
		return manifest_reject_lost(store, error);
	}
	if (r == -EIO && store->segments.replicated)
		r = -EBADMSG;
	if (r != -ENOENT && r != -EBADMSG) {
		keel_buffer_printf(error, "cannot read %s/" MANIFEST_FILE ": %s", store->path, strerror(-r));
		return r;
	}
	manifest_free(manifest);
	manifest->dirty = r == -EBADMSG;
	if (r == -EBADMSG)
		keel_log(KEEL_LOG_ERROR, "store: " MANIFEST_FILE " is damaged; assuming that no segment is missing",
			 NULL);
	else if (store->segments.n)
		keel_log(KEEL_LOG_NOTICE, "store: creating " MANIFEST_FILE " from the segments present", NULL);
	return 0;
}

/* Collects the ids that present segments replace. A damaged list was reported when the segment table was opened. */
static int manifest_collect_replaced(struct segment_table *table, struct keel_buffer *replaced)
{
	for (size_t i = 0; i < table->n; i++) {
		struct segment *segment = table->rows[i];
		int r;

		if (!segment->sealed || !segment->trailer.part[FOOTER_REPLACED].length)
			continue;
		if (!segment_pin(table, segment->id))
			return -errno;
		r = segment_load(table, segment, FOOTER_REPLACED, replaced);
		segment_unpin(table, segment);
		if (r && r != -EBADMSG && r != -EIO)
			return r;
	}
	return 0;
}

static int manifest_note_missing(struct store *store, uint64_t id, bool truncated)
{
	struct manifest *manifest = &store->manifest;
	char name[64];

	/* Moving a file to quarantine/ is the operator's consent to continue without it. */
	snprintf(name, sizeof(name), "quarantine/%016" PRIx64 ".seg", id);
	if (!truncated && !faccessat(store->dir, name, F_OK, 0)) {
		keel_log(KEEL_LOG_WARNING, "store: continuing without a quarantined segment", "file", name, NULL);
		manifest->renew = true;
		return keel_buffer_append(&manifest->lost, &id, sizeof(id));
	}
	snprintf(name, sizeof(name), "log/%016" PRIx64 ".seg", id);
	keel_log(KEEL_LOG_ERROR, truncated ? "store: segment is truncated" : "store: segment is missing", "file", name,
		 NULL);
	return keel_buffer_append(&manifest->missing, &id, sizeof(id));
}

static int manifest_compare(struct store *store)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer replaced = { 0 };
	struct manifest *manifest = &store->manifest;
	struct segment_table *table = &store->segments;
	const struct manifest_entry *listed = (const void *)manifest->listed.data;
	const size_t n = manifest->listed.len / sizeof(*listed);
	bool collected = false;
	size_t row = 0;
	int r = 0;

	if (n != table->n)
		manifest->dirty = true;
	/* Both lists are sorted by id. */
	for (size_t i = 0; !r && i < n; i++) {
		while (row < table->n && table->rows[row]->id < listed[i].id)
			row++;
		if (row < table->n && table->rows[row]->id == listed[i].id) {
			if (table->rows[row]->durable_end != listed[i].end)
				manifest->dirty = true;
			if (table->rows[row]->durable_end < listed[i].end)
				r = manifest_note_missing(store, listed[i].id, true);
			continue;
		}
		manifest->dirty = true;
		if (!collected)
			r = manifest_collect_replaced(table, &replaced);
		collected = true;
		if (!r && !ids_contain(&replaced, listed[i].id))
			r = manifest_note_missing(store, listed[i].id, false);
	}
	return r;
}

/* Whether a segment has the LSN, or has replaced one that may have had it. */
static bool lsn_is_explained(const struct segment_table *table, uint64_t lsn)
{
	for (size_t i = 0; i < table->n; i++) {
		const struct segment *s = table->rows[i];

		if (lsn <= s->trailer.max_lsn && (lsn >= s->trailer.min_lsn || !segment_is_consecutive(s)))
			return true;
		if (lsn >= s->void_first && lsn <= s->void_last)
			return true;
	}
	return false;
}

/*
 * Without a manifest, a replica shows the loss of records by a segment whose LSNs continue no other's. A forced recovery
 * skips far more of them. The member compares the end of the log with its journal.
 */
static int manifest_infer(struct store *store)
{
	const struct segment_table *table = &store->segments;
	uint64_t before = 0;

	for (size_t i = 0; i < table->n; i++) {
		const struct segment *s = table->rows[i];
		const uint64_t first = s->trailer.min_lsn;
		const bool continues = first > 1 && s->trailer.records && segment_is_consecutive(s);

		if (continues && first - before < UINT32_MAX && !lsn_is_explained(table, first - 1))
			return manifest_note_missing(store, s->id - 1, false);
		before = s->trailer.max_lsn > before ? s->trailer.max_lsn : before;
	}
	return 0;
}

int manifest_check(struct store *store, struct keel_buffer *error)
{
	struct manifest *manifest = &store->manifest;
	int r;

	for (size_t i = 0; i < store->segments.n; i++)
		store->segments.rows[i]->durable_end = store->segments.rows[i]->trailer.data_end;
	r = store->segments.replicated && !manifest->listed.len ? manifest_infer(store) : 0;
	if (!r)
		r = manifest_compare(store);
	keel_buffer_free(&manifest->listed);
	if (r) {
		keel_buffer_printf(error, "cannot check %s/" MANIFEST_FILE ": %s", store->path, strerror(-r));
		return r;
	}
	if (!manifest->missing.len) {
		manifest_flush(store); /* a full disk must not prevent the start; the keeper retries */
		return 0;
	}
	manifest->frozen = true;
	atomic_store(&store->writable, -EROFS);
	/* The member reports what becomes of a replica. */
	if (store->segments.replicated)
		return 0;
	keel_log(KEEL_LOG_ERROR,
		 "store: incomplete and read-only; put the segments back, restore a backup or run porcupinectl "
		 "accept-loss, then restart",
		 "segments", KEEL_N(manifest->missing.len / sizeof(uint64_t)), NULL);
	return 0;
}

/* Writes the current segment table. The caller holds the manifest's lock. */
static int manifest_save(struct store *store)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer entries = { 0 };
	struct segment_table *table = &store->segments;

	pthread_mutex_lock(&table->lock);
	for (size_t i = 0; i < table->n; i++) {
		const struct manifest_entry entry = { table->rows[i]->id, table->rows[i]->durable_end };

		if (entry.end)
			keel_buffer_append(&entries, &entry, sizeof(entry));
	}
	pthread_mutex_unlock(&table->lock);
	if (entries.failed)
		return entries.failed;
	return manifest_write(store->dir, (const void *)entries.data, entries.len / sizeof(struct manifest_entry),
			      &store->manifest.lost, store->manifest.renew);
}

int manifest_flush(struct store *store)
{
	static struct keel_log_limit limit = { .burst = 1, .interval = 60 };
	struct manifest *manifest = &store->manifest;
	int r = 0;

	pthread_mutex_lock(&manifest->lock);
	if (!manifest->frozen && atomic_exchange(&manifest->dirty, false))
		r = manifest_save(store);
	if (r)
		manifest->dirty = true;
	pthread_mutex_unlock(&manifest->lock);
	if (r)
		keel_log_limited(&limit, KEEL_LOG_WARNING, "store: cannot write " MANIFEST_FILE "; will retry", "error",
				 strerror(-r), NULL);
	return r;
}

void manifest_extend(struct store *store, struct segment *segment, uint64_t end)
{
	pthread_mutex_lock(&store->segments.lock);
	if (!segment->durable_end)
		store->manifest.dirty = true;
	segment->durable_end = end;
	pthread_mutex_unlock(&store->segments.lock);
}

void manifest_free(struct manifest *manifest)
{
	keel_buffer_free(&manifest->listed);
	keel_buffer_free(&manifest->lost);
	keel_buffer_free(&manifest->missing);
}

const uint64_t *store_missing_segments(const struct store *store, size_t *n)
{
	return ids_of(&store->manifest.missing, n);
}

int store_accept_loss(struct store *store)
{
	struct manifest *manifest = &store->manifest;
	size_t n;
	const uint64_t *ids = ids_of(&manifest->missing, &n);
	int r = 0;

	if (replica_is_member(store->dir) || store->incompat & FEATURE_RANGE)
		return -EPERM;
	if (!n)
		return 0;
	pthread_mutex_lock(&manifest->lock);
	for (size_t i = 0; !r && i < n; i++) {
		struct segment *truncated = segment_pin(&store->segments, ids[i]);

		if (truncated)
			segment_unpin(&store->segments, truncated);
		else if (errno != ENOENT)
			r = -errno;
		else if (!ids_contain(&manifest->lost, ids[i]))
			r = keel_buffer_append(&manifest->lost, &ids[i], sizeof(ids[i]));
	}
	manifest->renew = true;
	if (!r)
		r = manifest_save(store);
	pthread_mutex_unlock(&manifest->lock);
	return r;
}
