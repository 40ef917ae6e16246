// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/imap/search/hint.h"

#include <errno.h>

#include "porcupined/message/finder.h"
#include "porcupined/protocol/imap/search/extract.h"
#include "porcupined/protocol/imap/search/match.h"

#define PROBES_MAX 32
#define QUESTION_MAX (256u << 10)

void imap_hints_free(struct imap_hints *hints)
{
	keel_buffer_free(&hints->candidates);
	keel_buffer_free(&hints->question);
	keel_buffer_free(&hints->batch);
	keel_buffer_free(&hints->verdicts);
}

size_t imap_hints_memory(const struct imap_hints *hints)
{
	return hints->candidates.cap + hints->question.cap + hints->batch.cap + hints->verdicts.cap;
}

void imap_hints_add(struct imap_hints *hints, struct imap_key *key, bool is_loose)
{
	if (key->kind < IMAP_KEY_HEADER || hints->count == IMAP_HINTS_MAX)
		return;
	if (hints->question.len + key->field.len + key->text.len > QUESTION_MAX)
		return;
	if (!imap_question_add(&hints->question, key, is_loose))
		key->hint = (uint16_t)++hints->count;
}

/* ---- the index ---- */

static size_t bits_size(const struct imap_hints *hints)
{
	return hints->messages / 8 + 1;
}

/* Empty until the key has been narrowed. */
static struct keel_buffer bits_of(const struct imap_hints *hints, const struct imap_key *key)
{
	const size_t size = bits_size(hints);

	if (key->hint * size > hints->candidates.len)
		return (struct keel_buffer){ 0 };
	return (struct keel_buffer){ .data = hints->candidates.data + (key->hint - 1u) * size, .len = size };
}

static size_t probes_find(const struct imap_key *key, uint32_t probes[PROBES_MAX])
{
	struct message_grams grams = { .zone = key->kind == IMAP_KEY_HEADER ? imap_match_zone(&key->field) : 0 };
	struct message_finder finder;
	size_t n;

	/* The index has loosely folded texts, whatever the search. */
	if (message_finder_init(&finder, key->text.at, key->text.len, true))
		return 0;
	message_grams_feed(&grams, finder.needle.data, finder.needle.len);
	n = message_grams_probe(&grams, probes, PROBES_MAX);
	message_grams_free(&grams);
	message_finder_free(&finder);
	return n;
}

static void excluded_clear(uint8_t *bits, size_t messages, const struct imap_view *view,
			   const struct keel_buffer *excluded)
{
	const uint64_t *keys = (const uint64_t *)(const void *)excluded->data;
	const size_t n = excluded->len / sizeof(*keys);

	for (size_t i = 0, k = 0; i < messages && k < n;) {
		const uint64_t key = imap_view_at(view, i)->key;

		if (keys[k] == key)
			bits[i / 8] &= (uint8_t) ~(1u << i % 8);
		if (keys[k] < key)
			k++;
		else
			i++;
	}
}

int imap_hints_narrow(struct imap_hints *hints, const struct imap_key *key, const struct imap_view *view,
		      bool uses_index, const struct imap_backend *backend, void *arg)
{
	struct keel_buffer excluded = { 0 };
	uint32_t probes[PROBES_MAX];
	const size_t n = uses_index ? probes_find(key, probes) : 0;
	uint8_t *bits;

	hints->messages = imap_view_count(view);
	if (keel_buffer_reserve(&hints->candidates, bits_size(hints)))
		return -ENOMEM;
	bits = hints->candidates.data + hints->candidates.len;
	memset(bits, UINT8_MAX, bits_size(hints));
	hints->candidates.len += bits_size(hints);
	/* Each further call could wait as long as the one that has failed. */
	if (hints->has_failed || (!n && key->hint > 1))
		return 0;
	hints->has_failed = backend->narrow(arg, probes, n, &excluded, &hints->is_remote);
	if (!hints->has_failed)
		excluded_clear(bits, hints->messages, view, &excluded);
	keel_buffer_free(&excluded);
	return 0;
}

size_t imap_hints_next(const struct imap_hints *hints, const struct imap_key *key, size_t from)
{
	const struct keel_buffer bits = bits_of(hints, key);

	/* The bit after the last message is set, so a message that arrives later is reached too. */
	return bits.len && from < hints->messages ? imap_chosen_next(&bits, from) : from;
}

/* ---- the node that has the mail ---- */

static const uint32_t *batch_of(const struct imap_hints *hints, size_t *n)
{
	*n = hints->batch.len / sizeof(uint32_t);
	return (const uint32_t *)(const void *)hints->batch.data;
}

bool imap_hints_advance(struct imap_hints *hints, size_t message)
{
	size_t n;
	const uint32_t *batch = batch_of(hints, &n);

	while (hints->passed < n && batch[hints->passed] < message)
		hints->passed++;
	if (hints->passed < n)
		return true;
	keel_buffer_clear(&hints->batch);
	keel_buffer_clear(&hints->verdicts);
	hints->passed = 0;
	return false;
}

int imap_hints_match(struct imap_hints *hints, const struct imap_view *view, const struct imap_backend *backend,
		     void *arg)
{
	size_t n;
	const uint32_t *batch = batch_of(hints, &n);
	uint64_t keys[IMAP_BATCH_MAX];

	if (hints->batch.failed)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		keys[i] = imap_view_at(view, batch[i])->key;
	if (n && backend->match(arg, &hints->question, hints->count, keys, n, &hints->verdicts)) {
		hints->has_failed = true;
		keel_buffer_clear(&hints->verdicts);
	}
	if (hints->verdicts.len / hints->count < n)
		hints->batch.len = hints->verdicts.len / hints->count * sizeof(*batch);
	return 0;
}

enum imap_verdict imap_hints_verdict(const struct imap_hints *hints, const struct imap_key *key, size_t message)
{
	const struct keel_buffer bits = bits_of(hints, key);
	size_t n;
	const uint32_t *batch = batch_of(hints, &n);
	uint8_t verdict;

	if (bits.len && message < hints->messages && !imap_chosen(&bits, message))
		return IMAP_VERDICT_NO;
	if (!hints->verdicts.len || hints->passed == n || batch[hints->passed] != message)
		return IMAP_VERDICT_OPEN;
	verdict = hints->verdicts.data[hints->passed * hints->count + key->hint - 1];
	return verdict <= IMAP_VERDICT_YES ? (enum imap_verdict)verdict : IMAP_VERDICT_OPEN;
}
