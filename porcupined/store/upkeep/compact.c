/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Compaction: the live records of some sealed segments go, sorted by bucket, into one new segment that names those it replaces. A
 * crash at any step leaves either the old ones, or the new one which makes a start remove the old ones.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "porcupined/mail/value/crc32c.h"
#include "porcupined/store/index/property.h"
#include "porcupined/store/replica/command.h"
#include "porcupined/store/upkeep/compact.h"
#include "porcupined/store/upkeep/reclaim.h"
#include "porcupined/store/upkeep/repair.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"

#define OUTPUT_MAX(segment_size) (4 * (segment_size)) /* live octets of one run */
#define BACKGROUND_DEAD 50u                           /* percent */
#define SPLIT_POLL_US 20000
#define RETRY_MS 60000
#define SMALL_MERGE 8u /* this many small segments are worth a run */
#define COPY_BUFFER (1u << 20)
#define ROOM_KEPT 8u /* one part of the room in so many is left for the index, and for blocks half used */

static int compare_carry(const void *a, const void *b)
{
	const struct carry *x = a, *y = b;
	int order;

	if (x->record.bucket != y->record.bucket)
		return x->record.bucket < y->record.bucket ? -1 : 1;
	order = memcmp(&x->record.account, &y->record.account, sizeof(x->record.account));
	if (order)
		return order;
	return x->record.lsn < y->record.lsn ? -1 : x->record.lsn > y->record.lsn;
}

/* Reads a body's payload and checks it: a damaged one is not carried silently. */
static int read_body(struct run *run, const struct carry *c, struct keel_buffer *out)
{
	struct segment *s = segment_pin(&run->store->segments, c->segment);
	int r;

	if (!s)
		return -errno;
	r = keel_buffer_reserve(out, c->record.length);
	if (!r)
		r = segment_read(&run->store->segments, s, c->offset + RECORD_HEADER, out->data + out->len,
				 c->record.length);
	if (!r && crc32c(0, out->data + out->len, c->record.length) != c->record.payload_crc)
		r = -EBADMSG;
	if (r == -EBADMSG || r == -EIO) {
		segment_suspect(&run->store->segments, s->id);
		keel_log(KEEL_LOG_ERROR, "store: damaged message found by compaction; repairing its segment", "segment",
			 KEEL_N(c->segment), "offset", KEEL_N(c->offset), NULL);
		r = -EBADMSG;
	}
	segment_unpin(&run->store->segments, s);
	if (!r)
		out->len += c->record.length;
	return r;
}

static int copy(struct run *run, struct segment *to, struct footer_draft *draft)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer out;
	struct carry *rows = (struct carry *)(void *)run->carries.data;
	size_t n = run->carries.len / sizeof(*rows);
	uint64_t at = SEGMENT_HEADER;
	int r = 0;

	keel_buffer_init(&out, 0);
	if (n)
		qsort(rows, n, sizeof(*rows), compare_carry);
	for (size_t i = 0; !r && i < n; i++) {
		static const uint8_t zeros[8];
		struct carry *c = &rows[i];
		const uint8_t *payload = run->payloads.data + c->payload;
		uint8_t header[RECORD_HEADER];
		uint64_t offset = at + out.len;

		record_encode(&c->record, to->salt, header);
		keel_buffer_append(&out, header, sizeof(header));
		if (c->record.type == RECORD_BODY)
			r = read_body(run, c, &out);
		else
			keel_buffer_append(&out, payload, c->record.length);
		keel_buffer_append(&out, zeros, record_space(c->record.length) - RECORD_HEADER - c->record.length);
		if (!r)
			r = out.failed;
		if (!r)
			r = footer_draft_add(draft, to->salt, &c->record, offset, payload);
		c->to = offset;
		if (!r && (out.len >= COPY_BUFFER || i == n - 1)) {
			r = segment_write(to, out.data, out.len, at);
			at += out.len;
			if (!r)
				r = segment_write_back(to->fd, at, out.len);
			run->done += out.len;
			out.len = 0;
			if (!r && run->store->splitting)
				r = -EINPROGRESS;
			if (!r && run->progress && run->progress(run->done, run->total, run->arg))
				r = -ECANCELED;
		}
	}
	draft->trailer.data_end = at;
	return r;
}

/* The index follows, in one transaction: bodies and flags to their new place, the old segments' rows away. */
static int move_rows(struct run *run, struct segment *to)
{
	struct index *ix = &run->store->index;
	const struct carry *rows = (const struct carry *)(const void *)run->carries.data;
	size_t n = run->carries.len / sizeof(*rows);
	uint64_t dead = 0;
	MDB_txn *txn = NULL;
	int r;

	pthread_mutex_lock(&run->store->lock_rows);
	r = index_begin(ix, &txn);
	for (size_t i = 0; !r && i < n; i++) {
		struct record_flags f;

		if (rows[i].record.type == RECORD_BODY)
			r = index_move_body(ix, txn, &rows[i].record.object, rows[i].segment, rows[i].offset, to->id,
					    rows[i].to);
		else if (rows[i].record.type == RECORD_PROPERTY)
			r = property_move(ix, txn, &rows[i].record, run->payloads.data + rows[i].payload, to->id);
		else if (rows[i].record.type != RECORD_FLAGS)
			continue;
		else if (!(r = record_get_flags(run->payloads.data + rows[i].payload, rows[i].record.length, &f)))
			r = index_move_flags(ix, txn, &f, rows[i].record.lsn, to->id);
		if (r == -ENOENT) { /* died while it was carried */
			dead += record_space(rows[i].record.length);
			r = 0;
		}
	}
	for (size_t i = 0; !r && i < run->n; i++) {
		r = index_delete(ix, txn, INDEX_SEGMENT, &run->ids[i], sizeof(run->ids[i]));
		if (r == -ENOENT)
			r = 0;
	}
	if (!r)
		r = index_count_segment(ix, txn, to->id, to->trailer.data_end - SEGMENT_HEADER, dead);
	if (!r)
		r = index_commit(ix, &txn, ix->covered);
	else if (txn)
		index_abort(&txn);
	pthread_mutex_unlock(&run->store->lock_rows);
	return r;
}

static int compact_run(struct run *run, uint64_t *freed)
{
	struct store *store = run->store;
	struct footer_draft draft;
	struct segment *to = NULL;
	uint64_t before = 0, after = 0;
	/* A stale manifest may list segments whose absence only the inputs of this run explain. */
	int r = manifest_flush(store);

	if (!r)
		r = compact_gather(run);
	/* The index, which has said what is dead, may be ahead of a replica's durable log. */
	if (!r)
		r = store_sync(store);
	if (r)
		return r;
	for (size_t i = 0; i < run->n; i++) {
		struct segment *s = segment_pin(&store->segments, run->ids[i]);

		if (s) {
			before += segment_is_shared(&store->segments, s->id, NULL) ? 0 : s->size;
			if (s->trailer.max_lsn > run->top.max_lsn)
				run->top.max_lsn = s->trailer.max_lsn;
			if (s->trailer.max_hlc > run->top.max_hlc)
				run->top.max_hlc = s->trailer.max_hlc;
			if (s->trailer.max_synced > run->top.max_synced)
				run->top.max_synced = s->trailer.max_synced;
			segment_unpin(&store->segments, s);
		}
	}
	if (!run->total)
		run->total = before;
	r = segment_create(&store->segments, 0, 0, 0, true, &to);
	if (r)
		return r;
	footer_draft_init(&draft, to->id);
	for (size_t i = 0; !r && i < run->n; i++)
		r = footer_draft_replaces(&draft, run->ids[i]);
	if (!r)
		r = copy(run, to, &draft);
	draft.trailer.max_lsn = run->top.max_lsn;
	draft.trailer.max_hlc = run->top.max_hlc;
	draft.trailer.max_synced = run->top.max_synced;
	if (!r)
		r = segment_seal(&store->segments, to, &draft);
	footer_draft_free(&draft);
	if (!r)
		r = segment_publish(&store->segments, to);
	after = to->size;
	if (!r)
		r = move_rows(run, to);
	if (r) {
		/* No row names the new segment, so it can go, and be made another time. Once it is sealed it may have its name. */
		const bool sealed = to->sealed;
		const int undone = segment_retire(&store->segments, to->id);

		segment_unpin(&store->segments, to);
		if (!sealed || (!undone && !fsync(store->segments.dir)))
			return r;
		goto twice;
	}
	manifest_extend(store, to, to->trailer.data_end);
	segment_unpin(&store->segments, to);
	/*
	 * From here on the new segment counts, whatever happens. Should the old ones not go, each record is there twice, which only a start
	 * can tell; a further run would make it worse.
	 */
	for (size_t i = 0; !r && i < run->n; i++)
		r = segment_retire(&store->segments, run->ids[i]);
	/* Durable before the new one may itself be replaced: else an old one could come back alone. */
	if (!r && fsync(store->segments.dir))
		r = -errno;
	if (r)
		goto twice;
	keel_count(&store_metric.compactions);
	store->gauge.is_compacted = store->config.measures_space;
	keeper_wake(store);
	if (before > after) {
		keel_count_by(&store_metric.freed, before - after);
		*freed += before - after;
	}
	store->manifest.dirty = true;
	return manifest_flush(store);
twice:
	store->compaction_stopped = true;
	keel_log(KEEL_LOG_ERROR, "store: segments could not be removed; no more compaction until a restart", "error",
		 strerror(-r), NULL);
	return r;
}

/* ---- what to compact ---------------------------------------------------------------------------------- */

static int compare_need(const void *a, const void *b)
{
	const struct candidate *x = a, *y = b;

	if (x->need != y->need)
		return x->need < y->need ? -1 : 1;
	return x->id < y->id ? -1 : x->id > y->id;
}

/* Is there a segment that only the header of a later one says how to read? See struct segment, void_first. */
static bool any_abandoned(struct segment_table *t)
{
	bool found = false;

	pthread_mutex_lock(&t->lock);
	for (size_t i = 0; i < t->n && !found; i++)
		found = t->rows[i]->abandoned;
	pthread_mutex_unlock(&t->lock);
	return found;
}

/* Sealed segments, with what lives in them by the index's count. Those that need little come first: on a full disk they make room for
 * the others. */
int compact_candidates(struct store *store, unsigned min_dead, struct keel_buffer *out)
{
	/* Of a segment that has records the rows do not cover yet, nothing is known to be dead. */
	uint64_t covered = __atomic_load_n(&store->index.covered, __ATOMIC_ACQUIRE);
	MDB_txn *txn = index_read(&store->index);
	const uint64_t usual = keeper_segment_size(store);
	bool abandoned = any_abandoned(&store->segments);
	uint64_t *ids;
	size_t n;
	int r = segment_ids(&store->segments, &ids, &n);

	if (!txn || r) {
		if (txn)
			index_read_end(&store->index, &txn);
		if (!r)
			free(ids);
		return r ? r : -EAGAIN;
	}
	for (size_t i = 0; i < n; i++) {
		struct segment *s = segment_pin(&store->segments, ids[i]);
		struct index_segment row = { 0 };
		uint64_t footer;
		struct candidate c;

		if (!s)
			continue;
		if (!s->sealed) {
			segment_unpin(&store->segments, s);
			continue;
		}
		index_get(&store->index, txn, INDEX_SEGMENT, &ids[i], sizeof(ids[i]), &row, sizeof(row), NULL, NULL);
		c = (struct candidate){ .id = ids[i],
					.live = row.total > row.dead ? row.total - row.dead : 0,
					.dead = row.dead,
					.small = s->size < usual / 4 };
		footer = s->size - s->trailer.data_end;
		c.need = c.live + (c.live < footer ? c.live : footer);
		/* Of a segment with damage the octets are kept for whoever can make sense of them. */
		if (s->trailer.max_lsn <= covered && !s->damaged && !s->trailer.part[FOOTER_BAD].length &&
		    !(abandoned && s->void_last) && (c.small || !row.total || row.dead * 100 >= row.total * min_dead))
			keel_buffer_append(out, &c, sizeof(c));
		segment_unpin(&store->segments, s);
	}
	index_read_end(&store->index, &txn);
	free(ids);
	if (out->len)
		qsort(out->data, out->len / sizeof(struct candidate), sizeof(struct candidate), compare_need);
	return out->failed;
}

uint64_t compact_room(struct store *store, uint64_t spared)
{
	const uint64_t available = keeper_room(store);
	const uint64_t room = available > spared ? available - spared : 0;

	return room - room / ROOM_KEPT;
}

/* The segments of the next run from candidates[*at..): as many as fit in one output, and on the disk. */
static int next_run(struct store *store, const struct keel_buffer *list, uint64_t room, size_t *at, struct run *run)
{
	const struct candidate *c = (const struct candidate *)(const void *)list->data;
	const size_t n = list->len / sizeof(*c);
	/* A run delays its store's readers while it moves the rows, and a split compacts everything. */
	const uint64_t output_max = store->incompat & FEATURE_RANGE ? store->config.segment_size
								    : OUTPUT_MAX(store->config.segment_size);
	uint64_t live = 0, need = 0;

	run->n = 0;
	run->ids = reallocarray(NULL, n + 1, sizeof(*run->ids));
	if (!run->ids)
		return -ENOMEM;
	for (; *at < n; (*at)++) {
		live += c[*at].live;
		need += c[*at].need;
		if (need > room || (run->n && live > output_max))
			break;
		run->ids[run->n++] = c[*at].id;
	}
	return run->n ? 0 : -ENOSPC;
}

static void run_free(struct run *run)
{
	free(keel_take(run->ids));
	keel_buffer_free(&run->carries);
	keel_buffer_free(&run->payloads);
	keel_buffer_free(&run->counted);
}

static bool run_is_damaged(const struct run *run)
{
	struct segment_table *table = &run->store->segments;
	bool damaged = false;

	pthread_mutex_lock(&table->lock);
	for (size_t i = 0; i < run->n; i++)
		damaged |= segment_find(table, run->ids[i])->damaged;
	pthread_mutex_unlock(&table->lock);
	return damaged;
}

/* A run ends at the first damage that it meets. It starts again once that segment is repaired. */
static int run_with_repairs(struct run *run, uint64_t *freed)
{
	struct store *store = run->store;
	int r;

	for (size_t attempt = 0;; attempt++) {
		pthread_mutex_lock(&store->lock_layout);
		r = store->splitting ? -EINPROGRESS : compact_run(run, freed);
		pthread_mutex_unlock(&store->lock_layout);
		if (r != -EBADMSG || store->compaction_stopped || attempt == run->n)
			return r;
		store_repair(store);
		if (run_is_damaged(run))
			return r;
		keel_buffer_clear(&run->carries);
		keel_buffer_clear(&run->payloads);
		keel_buffer_clear(&run->counted);
	}
}

int compact_list(struct store *store, struct keel_buffer *list, uint64_t spared, store_progress_fn progress, void *arg,
		 uint64_t *freed)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer dead = { 0 };
	const struct candidate *c = (const struct candidate *)(const void *)list->data;
	uint64_t done = 0, total = 0;
	size_t at = 0;
	int r = 0, damaged = 0;

	/* Without all segments the index cannot tell dead records from live ones. */
	if (store->manifest.missing.len)
		return -ENODATA;
	if (store->snapshots)
		return -EBUSY;
	if (store->compaction_stopped)
		return -ESTALE;
	r = compact_dead_find(store, list, progress, arg, &dead);
	if (r == -EBADMSG) {
		damaged = r;
		r = 0;
	}
	for (size_t i = 0; i < list->len / sizeof(*c); i++)
		total += c[i].live;
	while (!r && at < list->len / sizeof(*c)) {
		struct run run = {
			.store = store, .dead = &dead, .done = done, .total = total, .progress = progress, .arg = arg
		};

		keel_buffer_init(&run.carries, 0);
		keel_buffer_init(&run.payloads, 0);
		keel_buffer_init(&run.counted, 0);
		r = next_run(store, list, compact_room(store, spared), &at, &run);
		if (!r)
			r = run_with_repairs(&run, freed);
		if (!r)
			compact_claim_advance(store);
		done = run.done;
		run_free(&run);
		/* A damaged segment stays out of the next runs; the others of this one get their turn then. */
		if (r == -EBADMSG && !store->compaction_stopped) {
			damaged = r;
			r = 0;
		}
	}
	if (r == -ENOSPC && *freed)
		r = 0; /* what did not fit may fit the next time */
	return r ? r : damaged;
}

static bool candidate_is_useful(struct store *store, const struct candidate *c)
{
	bool erases;

	if (c->small || c->dead * 100 >= c->live + c->dead)
		return true;
	pthread_mutex_lock(&store->lock_layout);
	erases = store->splitting || compact_would_erase(store, c->id);
	pthread_mutex_unlock(&store->lock_layout);
	return erases;
}

static int candidates_keep_useful(struct store *store, struct keel_buffer *list, store_progress_fn progress, void *arg)
{
	struct candidate *rows = (void *)list->data;
	size_t kept = 0;

	for (size_t i = 0; i < list->len / sizeof(*rows); i++) {
		if (progress && progress(0, 0, arg))
			return -ECANCELED;
		if (candidate_is_useful(store, &rows[i]))
			rows[kept++] = rows[i];
	}
	list->len = kept * sizeof(*rows);
	return 0;
}

struct selection {
	unsigned min_dead;
	bool only_useful;
};

static int compact_once(struct store *store, struct selection selection, store_progress_fn progress, void *arg,
			uint64_t *freed)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list = { 0 };
	int r;

	pthread_mutex_lock(&store->lock_compact);
	r = store_barrier(store);
	if (!r)
		r = compact_candidates(store, selection.min_dead, &list);
	if (!r && selection.only_useful)
		r = candidates_keep_useful(store, &list, progress, arg);
	if (!r)
		r = compact_list(store, &list, 0, progress, arg, freed);
	pthread_mutex_unlock(&store->lock_compact);
	return r;
}

static int compact_selected(struct store *store, struct selection selection, store_progress_fn progress, void *arg,
			    uint64_t *freed)
{
	int r;

	*freed = 0;
	/* A split goes first. The wait holds no lock, so that snapshots and scrubs go on. */
	while ((r = compact_once(store, selection, progress, arg, freed)) == -EINPROGRESS)
		for (; store->splitting; usleep(SPLIT_POLL_US))
			if (progress && progress(0, 0, arg))
				return -ECANCELED;
	return r;
}

int store_compact(struct store *store, unsigned min_dead, store_progress_fn progress, void *arg, uint64_t *freed)
{
	return compact_selected(store, (struct selection){ .min_dead = min_dead }, progress, arg, freed);
}

int store_reclaim(struct store *store, store_progress_fn progress, void *arg, uint64_t *freed)
{
	return compact_selected(store, (struct selection){ .only_useful = true }, progress, arg, freed);
}

static int background_progress(uint64_t done, uint64_t total, void *store)
{
	return ((const struct store *)store)->keeper_ending;
}

int compact_if_worthwhile(struct store *store, unsigned min_dead, bool rationed, store_progress_fn progress, void *arg)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer list;
	const struct candidate *c;
	size_t n, small = 0;
	uint64_t freed = 0;
	bool worthwhile, deferred = false;
	int r;

	keel_buffer_init(&list, 0);
	if (store->manifest.missing.len)
		return 0;
	r = store_barrier(store);
	if (!r)
		r = compact_candidates(store, min_dead, &list);
	c = (const struct candidate *)(const void *)list.data;
	n = list.len / sizeof(*c);
	for (size_t i = 0; i < n; i++)
		small += c[i].small;
	/* Small ones alone are worth a run only when there are many. */
	worthwhile = !r && (n > small || small >= SMALL_MERGE);
	if (worthwhile && !rationed)
		worthwhile = compact_dead_is_affordable(store, &list);
	if (worthwhile && rationed)
		deferred = compact_ration(store, &list);
	if (worthwhile)
		r = compact_list(store, &list, 0, progress ? progress : background_progress, progress ? arg : store,
				 &freed);
	if (r && r != -ECANCELED && r != -EBUSY && r != -EINPROGRESS)
		keel_log(KEEL_LOG_WARNING, "store: background compaction", "error", strerror(-r), NULL);
	else if (freed)
		keel_log(KEEL_LOG_INFO, "store: compacted", "freed", KEEL_N(freed), NULL);
	if (deferred && r && r != -ECANCELED && r != -EINPROGRESS)
		store->compact_after = keel_clock_ms(CLOCK_MONOTONIC) + RETRY_MS;
	return deferred ? -EINPROGRESS : r;
}

void compact_in_background(struct store *store)
{
	index_retired_close(&store->index);
	if (keel_clock_ms(CLOCK_MONOTONIC) < store->compact_after || pthread_mutex_trylock(&store->lock_compact))
		return;
	if (store->compaction_due)
		compact_in_turn(store);
	else
		compact_if_worthwhile(store, BACKGROUND_DEAD, false, NULL, NULL);
	pthread_mutex_unlock(&store->lock_compact);
}
