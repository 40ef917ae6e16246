// SPDX-License-Identifier: GPL-2.0-or-later
/* Logs that share an entry share all entries before it. A donor with the leader's snapshot entry thus has its log. */
#include "porcupined/cluster/shard/backfill.h"

#include <sys/param.h>

#include "porcupined/cluster/shard/restore.h"
#include "porcupined/cluster/shard/state.h"

static const struct outline_span *span_find(const struct outline *donor, uint64_t index)
{
	const struct outline_span *spans = (const void *)donor->spans.data;

	for (size_t i = 0; i < donor->spans.len / sizeof(*spans); i++)
		if (spans[i].first <= index && index <= spans[i].last)
			return &spans[i];
	return NULL;
}

/* The term of the donor's entry at an index, provided that it has the next entry; else 0. */
static uint64_t donor_term(const struct outline *donor, uint64_t index)
{
	const struct outline_span *next = span_find(donor, index + 1);

	if (!next)
		return 0;
	return next->first == index + 1 ? next->previous_term : next->term;
}

bool shard_backfill_plan(struct shard *shard, const struct outline *donor, uint64_t applied,
			 struct shard_backfill *backfill)
{
	const struct journal_group *log = journal_group_find(shard->options.journal, shard->options.group);
	const struct replica_position end = replica_backfill_end(shard->replica);
	struct replica_status status;
	uint64_t floor;

	/* The remains of a damaged journal may have holes. */
	if (donor->rejoining || !outline_span_find(donor, &end))
		return false;
	replica_status(shard->replica, &status);
	/* Entries that were applied and differ are a fork, which only the path of a copy saves. */
	floor = MIN(MAX(applied, status.commit), status.last_index);
	for (uint64_t index = MIN(status.last_index, end.index - 1); index && index >= floor; index--) {
		const uint64_t term = donor_term(donor, index);

		if (!term)
			return false;
		if (term == journal_entry_term(log, index)) {
			*backfill = (struct shard_backfill){ .last = { index, term }, .end = end };
			return true;
		}
	}
	return false;
}

struct outline_span shard_backfill_next(const struct shard_backfill *backfill, const struct outline *donor)
{
	const uint64_t first = backfill->last.index + 1;
	const struct outline_span *span = span_find(donor, first);

	/* A malformed outline may have a hole. No entry has the term 0. */
	if (!span)
		return (struct outline_span){ .first = first, .last = first };
	return (struct outline_span){ .first = first,
				      .last = MIN(span->last, backfill->end.index),
				      .term = span->term };
}

/* Consumes as many entries as fit into one message. */
static int batch_decode(struct keel_cursor *in, struct replica_append *append, struct replica_entry *entries)
{
	size_t bytes = 0;

	while (keel_cursor_left(in) && append->count < REPLICA_BATCH_MAX) {
		struct keel_cursor next = *in;
		struct journal_entry entry;

		if (!shard_entry_decode(&next, append->previous_index + append->count + 1, &entry))
			return -EBADMSG;
		bytes += entry.len;
		if (append->count && bytes > REPLICA_COMMAND_MAX)
			break;
		entries[append->count++] = (struct replica_entry){
			.term = entry.term, .data = entry.data, .len = entry.len, .type = entry.type
		};
		*in = next;
	}
	return 0;
}

int shard_backfill_append(struct shard *shard, struct shard_backfill *backfill, const void *entries, size_t len,
			  uint64_t now)
{
	struct replica_entry batch[REPLICA_BATCH_MAX];
	struct keel_cursor in;

	if (shard_error(shard))
		return -ESHUTDOWN;
	for (keel_cursor_init(&in, entries, len); keel_cursor_left(&in);) {
		struct replica_append append = { .previous_index = backfill->last.index,
						 .previous_term = backfill->last.term,
						 .entries = batch };
		int err = batch_decode(&in, &append, batch);

		if (!err)
			err = replica_backfill(shard->replica, &append, now);
		if (err)
			return err;
		backfill->last.index += append.count;
		backfill->last.term = batch[append.count - 1].term;
	}
	return 0;
}
