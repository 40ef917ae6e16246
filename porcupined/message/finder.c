// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/finder.h"

#include "porcupined/message/grams.h"

#define BLOCK 2048

static void fold_needle(struct message_finder *f, const uint8_t *at, const uint8_t *end)
{
	struct message_fold fold = f->fold;
	uint8_t text[BLOCK];

	while (at < end) {
		const size_t n = message_fold_feed(&fold, &at, end, text, sizeof(text));

		keel_buffer_append(&f->needle, text, n);
	}
	keel_buffer_append(&f->needle, text, message_fold_end(&fold, text));
}

int message_finder_init(struct message_finder *f, const void *needle, size_t n, bool is_loose)
{
	struct message_finder new = { .fold.is_loose = is_loose };
	const uint8_t *octets = needle;
	int ret;

	keel_buffer_init(&new.needle, UINT16_MAX);
	keel_buffer_init(&new.borders, 0);
	if (n)
		fold_needle(&new, octets, octets + n);
	ret = new.needle.failed ? new.needle.failed
				: keel_buffer_reserve(&new.borders, new.needle.len * sizeof(uint16_t));
	if (ret) {
		message_finder_free(&new);
		return ret;
	}
	octets = new.needle.data;
	for (size_t i = 0, k = 0; i < new.needle.len; i++) {
		uint16_t *borders = (uint16_t *)new.borders.data;

		while (i && k && octets[k] != octets[i])
			k = borders[k - 1];
		k += i && octets[k] == octets[i];
		borders[i] = (uint16_t)k;
	}
	new.found = !new.needle.len;
	*f = new;
	return 0;
}

void message_finder_collect(struct message_finder *f, struct message_grams *grams)
{
	f->grams = grams;
	f->found &= !grams;
	if (grams)
		f->fold.is_loose = true;
}

void message_finder_free(struct message_finder *f)
{
	keel_buffer_free(&f->needle);
	keel_buffer_free(&f->borders);
}

/* Knuth, Morris and Pratt, on folded octets. */
static void look(struct message_finder *f, const uint8_t *at, const uint8_t *end)
{
	const uint8_t *needle = f->needle.data;
	const uint16_t *borders = (const uint16_t *)f->borders.data;
	size_t k = f->matched;

	if (f->grams) {
		message_grams_feed(f->grams, at, (size_t)(end - at));
		return;
	}
	while (at < end) {
		if (!k) {
			at = memchr(at, needle[0], (size_t)(end - at));
			if (!at)
				break;
		}
		while (k && needle[k] != *at)
			k = borders[k - 1];
		k += needle[k] == *at++;
		if (k == f->needle.len) {
			f->found = true;
			return;
		}
	}
	f->matched = k;
}

void message_finder_feed(struct message_finder *f, const void *text, size_t n)
{
	const uint8_t *at = text, *end = n ? at + n : at; /* no text may be NULL */
	uint8_t folded[BLOCK];

	while (at < end && !f->found) {
		const size_t len = message_fold_feed(&f->fold, &at, end, folded, sizeof(folded));

		look(f, folded, folded + len);
	}
}

void message_finder_end(struct message_finder *f)
{
	uint8_t folded[MESSAGE_FOLD_ROOM];
	const size_t n = message_fold_end(&f->fold, folded);

	if (!f->found)
		look(f, folded, folded + n);
	f->matched = 0;
	if (f->grams)
		message_grams_end(f->grams);
}

bool message_finder_found(const struct message_finder *f)
{
	return f->found;
}
