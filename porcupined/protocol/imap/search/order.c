// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/search/order.h"

#include <errno.h>

#define STEP_RANKS 200000 /* that one step sorts, unless a single run is longer */
#define INSERTION_MAX 48  /* ranks of a run for which counting does not pay */

/* Ranks whose keys agree in the first depth bytes. */
struct run {
	uint32_t from, count, depth;
};

int imap_order_add(struct imap_order *o)
{
	const uint32_t *ends = (const uint32_t *)(const void *)o->ends.data;
	const uint32_t index = (uint32_t)imap_order_count(o), end = (uint32_t)o->keys.len;
	const struct imap_rank rank = { .index = index, .start = index ? ends[index - 1] : 0 };

	if (o->keys.failed || o->keys.len > INT32_MAX)
		return -ENOMEM;
	if (keel_buffer_append(&o->ends, &end, sizeof(end)))
		return o->ends.failed;
	return keel_buffer_append(&o->ranks, &rank, sizeof(rank));
}

/* Returns the bytes of a key beyond depth. */
static uint32_t key_left(const struct imap_order *o, const struct imap_rank *rank, uint32_t depth)
{
	const uint32_t len = ((const uint32_t *)(const void *)o->ends.data)[rank->index] - rank->start;

	return len > depth ? len - depth : 0;
}

/* Returns the bits in which the chunks differ. */
static uint64_t chunks_load(const struct imap_order *o, struct imap_rank *ranks, const struct run *run)
{
	uint64_t differing = 0;

	for (uint32_t i = 0; i < run->count; i++) {
		const uint32_t left = key_left(o, &ranks[i], run->depth);
		uint64_t chunk = 0;

		if (left >= sizeof(chunk))
			memcpy(&chunk, o->keys.data + ranks[i].start + run->depth, sizeof(chunk));
		else if (left)
			memcpy(&chunk, o->keys.data + ranks[i].start + run->depth, left);
		ranks[i].chunk = be64toh(chunk);
		differing |= ranks[i].chunk ^ ranks[0].chunk;
	}
	return differing;
}

static void ranks_insert(struct imap_rank *ranks, uint32_t count)
{
	for (uint32_t i = 1, k; i < count; i++) {
		const struct imap_rank rank = ranks[i];

		for (k = i; k && ranks[k - 1].chunk > rank.chunk; k--)
			ranks[k] = ranks[k - 1];
		ranks[k] = rank;
	}
}

static void ranks_distribute(struct imap_rank *ranks, struct imap_rank *spare, uint32_t count, uint64_t differing)
{
	struct imap_rank *from = ranks, *to = spare;

	for (unsigned shift = 0; shift < 64; shift += 8) {
		struct imap_rank *const other = from;
		uint32_t next[257];

		if (!(uint8_t)(differing >> shift))
			continue;
		memset(next, 0, sizeof(next));
		for (uint32_t i = 0; i < count; i++)
			next[1 + (uint8_t)(from[i].chunk >> shift)]++;
		for (unsigned i = 1; i < 256; i++)
			next[i] += next[i - 1];
		for (uint32_t i = 0; i < count; i++)
			to[next[(uint8_t)(from[i].chunk >> shift)]++] = from[i];
		from = to;
		to = other;
	}
	if (from != ranks)
		memcpy(ranks, from, count * sizeof(*ranks));
}

/* Sorts a run by its next chunk, and queues the runs that are still undecided. */
static void run_sort(struct imap_order *o, const struct run *run)
{
	struct imap_rank *ranks = (struct imap_rank *)(void *)o->ranks.data + run->from;
	const uint64_t differing = chunks_load(o, ranks, run);

	if (run->count <= INSERTION_MAX)
		ranks_insert(ranks, run->count);
	else
		ranks_distribute(ranks, (struct imap_rank *)(void *)o->spare.data, run->count, differing);
	for (uint32_t i = 0; i < run->count;) {
		struct run equal = { run->from + i, 1, run->depth + sizeof(ranks->chunk) };

		while (i + equal.count < run->count && ranks[i + equal.count].chunk == ranks[i].chunk)
			equal.count++;
		if (equal.count > 1 && key_left(o, &ranks[i], equal.depth))
			keel_buffer_append(&o->runs, &equal, sizeof(equal));
		i += equal.count;
	}
}

int imap_order_step(struct imap_order *o)
{
	struct run run = { .count = (uint32_t)imap_order_count(o) };

	if (!o->started && run.count > 1) {
		if (keel_buffer_reserve(&o->spare, o->ranks.len))
			return o->spare.failed;
		keel_buffer_append(&o->runs, &run, sizeof(run));
	}
	o->started = true;
	for (size_t done = 0; o->runs.len && !o->runs.failed && done < STEP_RANKS; done += run.count) {
		o->runs.len -= sizeof(run);
		memcpy(&run, o->runs.data + o->runs.len, sizeof(run));
		run_sort(o, &run);
	}
	return o->runs.failed ? o->runs.failed : o->runs.len > 0;
}

void imap_order_free(struct imap_order *o)
{
	keel_buffer_free(&o->keys);
	keel_buffer_free(&o->ends);
	keel_buffer_free(&o->ranks);
	keel_buffer_free(&o->spare);
	keel_buffer_free(&o->runs);
}
