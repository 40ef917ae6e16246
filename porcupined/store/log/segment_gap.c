// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Records that have lost both their header and their footer row. Replicas have the same records under the same LSNs,
 * so the neighbours identify them, unless compaction has reordered the segment. They must fill the gap exactly.
 */
#include <errno.h>

#include "porcupined/store/log/segment_repair.h"
#include "porcupined/store/replica/donor.h"
#include "tools/lib/keel/cleanup.h"

/* Counts back from the record behind a gap at the beginning of a segment. */
static int gap_first_find(struct store_peers *peers, uint64_t size, uint64_t next, uint64_t *first)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer row = { 0 };
	uint64_t found = 0;

	for (*first = next; found < size;) {
		struct record record;
		const int ret = *first > 1 ? donor_rows_fetch(peers, --*first, 1, &row) : -ENOENT;

		if (ret)
			return ret;
		if (record_decode(row.data, 0, &record))
			return -ENOENT;
		found += record_space(record.length);
	}
	return 0;
}

/* Appends the rows of the records from *lsn on that take 'size' bytes, and advances *lsn. */
static int gap_rows_fetch(struct store_peers *peers, uint64_t size, uint64_t *lsn, struct keel_buffer *rows)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer part = { 0 };

	while (size >= RECORD_HEADER) {
		const int ret = donor_rows_fetch(peers, *lsn, size / RECORD_HEADER, &part);
		const uint8_t *payload;
		struct keel_cursor in;
		struct record record;

		if (ret)
			return ret;
		keel_cursor_init(&in, part.data, part.len);
		while (size && keel_cursor_left(&in)) {
			if (!donor_row_next(&in, &record, &payload) || record_space(record.length) > size)
				return -ENOENT;
			size -= record_space(record.length);
			++*lsn;
		}
		if (keel_buffer_append(rows, part.data, part.len - keel_cursor_left(&in)))
			return -ENOMEM;
	}
	return size ? -ENOENT : 0;
}

int repair_gap(struct repair_walk *walk, uint64_t start, uint64_t end, uint64_t next)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer rows = { 0 };
	const struct segment_repair *repair = walk->repair;
	const bool described = repair->segment.sealed && !repair->refills;
	uint64_t lsn = walk->lsn + 1;
	struct keel_cursor in;
	int ret = 0;

	if (walk->reordered || (described && !segment_is_consecutive(&repair->segment)))
		return -ENOENT;
	/* The range that a start gives up at the end of a segment includes its unused space. */
	if (repair->refills && !next && end != repair->segment.listed_end)
		return -ENOENT;
	/* An earlier gap is still open. */
	if (!walk->lsn && start != SEGMENT_HEADER)
		return -ENOENT;
	if (!walk->lsn && described)
		lsn = repair->segment.trailer.min_lsn;
	else if (!walk->lsn)
		ret = gap_first_find(repair->peers, end - start, next, &lsn);
	if (!ret)
		ret = gap_rows_fetch(repair->peers, end - start, &lsn, &rows);
	if (ret)
		return ret;
	if (next && lsn != next)
		return -ENOENT;
	walk->filled = true;
	for (keel_cursor_init(&in, rows.data, rows.len); !ret && start < end;) {
		const uint8_t *payload;
		struct record record;

		donor_row_next(&in, &record, &payload);
		ret = repair_record(walk, start, &record, payload);
		start += record_space(record.length);
	}
	return ret;
}
