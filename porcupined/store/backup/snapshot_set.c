// SPDX-License-Identifier: GPL-2.0-or-later
/* The snapshots of all shards. Their description is that of each one, after a line with its range and length. */
#include <errno.h>
#include <stdlib.h>

#include "porcupined/store/backup/snapshot.h"
#include "porcupined/store/log/document.h"
#include "porcupined/store/state.h"
#include "tools/lib/keel/cleanup.h"

#define SET_HEADER "osnc-snapshot 2\n"

unsigned store_snapshot_set_end(const struct store_snapshot_set *set)
{
	return set->n ? set->parts[set->n - 1].range.last + 1u : 0;
}

int store_snapshot_set_add(struct store_snapshot_set *set, struct store_snapshot *snapshot)
{
	struct store_snapshot *parts;

	if (snapshot->range.first != store_snapshot_set_end(set))
		return -ERANGE;
	parts = reallocarray(set->parts, set->n + 1, sizeof(*parts));
	if (!parts)
		return -ENOMEM;
	set->parts = parts;
	parts[set->n] = *snapshot;
	parts[set->n++].store = NULL;
	snapshot->segments = NULL;
	store_snapshot_free(snapshot);
	return 0;
}

bool store_snapshot_set_is_plain(const struct store_snapshot_set *set)
{
	return set->n == 1 && !(set->parts[0].incompat & FEATURE_RANGE);
}

void store_snapshot_set_free(struct store_snapshot_set *set)
{
	while (set->n)
		store_snapshot_free(&set->parts[--set->n]);
	free(keel_take(set->parts));
}

int store_snapshot_set_encode(const struct store_snapshot_set *set, struct keel_buffer *text)
{
	if (store_snapshot_set_is_plain(set))
		return store_snapshot_encode(set->parts, text);
	keel_buffer_puts(text, SET_HEADER);
	for (size_t i = 0; i < set->n; i++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer part = { 0 };
		const struct store_range range = set->parts[i].range;
		const int r = store_snapshot_encode(&set->parts[i], &part);

		if (r)
			return r;
		keel_buffer_printf(text, "shard %x %x %zx\n", range.first, range.last, part.len);
		keel_buffer_append(text, part.data, part.len);
	}
	return document_seal(text);
}

static int part_decode(struct keel_buffer *text, struct store_range range, struct store_snapshot_set *set)
{
	KEEL_CLEANUP(store_snapshot_free) struct store_snapshot part = { 0 };
	int r = text->failed ? text->failed : store_snapshot_decode(text, &part);

	part.range = range;
	if (!r)
		r = store_snapshot_set_add(set, &part);
	return r == -ERANGE ? -EBADMSG : r;
}

int store_snapshot_set_decode(struct keel_buffer *text, struct store_snapshot_set *set)
{
	const char *at = (const char *)text->data, *end;
	uint64_t value[3];
	int r = 0;

	if (text->len < sizeof(SET_HEADER) || strncmp(at, SET_HEADER, strlen(SET_HEADER)) != 0)
		return part_decode(text, RANGE_WHOLE, set);
	if (document_verify(text) || text->len < strlen(SET_HEADER))
		return -EBADMSG;
	end = at + text->len;
	at += strlen(SET_HEADER);
	while (!r && document_line_parse(&at, "shard", value, 3)) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer part = { 0 };

		if (value[0] > value[1] || value[1] >= STORE_BUCKETS || value[2] > (uint64_t)(end - at))
			return -EBADMSG;
		keel_buffer_append(&part, at, value[2]);
		at += value[2];
		r = part_decode(&part, (struct store_range){ (uint16_t)value[0], (uint16_t)value[1] }, set);
	}
	return r ? r : at == end && store_snapshot_set_end(set) == STORE_BUCKETS ? 0 : -EBADMSG;
}
