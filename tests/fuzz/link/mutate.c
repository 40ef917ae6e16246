// SPDX-License-Identifier: GPL-2.0-or-later
/* Mutations that keep most of an input well formed, since the first malformed request ends the front. */
#include <stdlib.h>
#include <string.h>

#include "tests/fuzz/link/samples.h"
#include "tools/lib/keel/cleanup.h"

#define FRAMES_MAX 12
#define PAYLOAD_MAX 4096

size_t LLVMFuzzerMutate(uint8_t *data, size_t size, size_t max_size);
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t max_size, unsigned seed);

struct mutation {
	unsigned seed;
	enum link_front front;
	struct frame frame; /* the chosen one; its payload is bytes */
	uint8_t bytes[PAYLOAD_MAX];
	struct keel_buffer out; /* has the frames before it */
};

static size_t draw(struct mutation *m, size_t below)
{
	return (size_t)rand_r(&m->seed) % below;
}

/* Mostly one of this front. */
static void sample_insert(struct mutation *m)
{
	size_t n;
	const struct sample *samples = samples_get(&n), *sample;

	do
		sample = &samples[draw(m, n)];
	while (sample->front != m->front && draw(m, 50));
	keel_buffer_append(&m->out, sample->frames.data, sample->frames.len);
}

static void frame_repeat(struct mutation *m)
{
	frame_append(&m->out, &m->frame);
}

static void head_change(struct mutation *m)
{
	if (draw(m, 4))
		m->frame.head.flags ^= 1u << draw(m, 8);
	else
		m->frame.head.kind = (uint8_t)draw(m, LINK_REQUESTS + 1);
}

static void payload_resize(struct mutation *m)
{
	m->frame.head.len = (uint16_t)LLVMFuzzerMutate(m->bytes, m->frame.head.len, sizeof(m->bytes));
}

static void window_change(struct mutation *m)
{
	const size_t at = draw(m, m->frame.head.len + 1u), len = 1u << draw(m, 4);

	if (at + len <= m->frame.head.len)
		LLVMFuzzerMutate(m->bytes + at, len, len);
}

/* Prefers the place of another one. */
static void placeholder_insert(struct mutation *m)
{
	const enum placeholder which = (enum placeholder)draw(m, PLACEHOLDERS);
	const size_t len = m->frame.head.len, start = draw(m, len + 1);
	uint8_t mark[sizeof(m->bytes)];
	const uint8_t *other;
	size_t at;

	placeholder_write(which, mark);
	other = memchr(m->bytes + start, mark[0], len - start);
	at = other ? (size_t)(other - m->bytes) : start;
	if (at + placeholder_size(which) <= len)
		placeholder_write(which, m->bytes + at);
}

/* Returns the size of the text that seems to begin there, with its NUL, or 0. */
static uint32_t text_find(const struct mutation *m, size_t at)
{
	struct codec c = codec_reader(m->bytes + at, m->frame.head.len - at, NULL);
	const char *text = NULL;

	codec_text(&c, &text);
	return codec_ok(&c) ? (uint32_t)strlen(text) + 1 : 0;
}

static void text_change(struct mutation *m)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer changed = { 0 };
	struct codec c = codec_writer(&changed);
	size_t at = draw(m, m->frame.head.len + 1u), end, len;
	char text[PAYLOAD_MAX];

	while (at && !text_find(m, at))
		at--;
	len = text_find(m, at);
	if (!len)
		return;
	end = at + sizeof(uint32_t) + len;
	memcpy(text, m->bytes + end - len, len);
	len = LLVMFuzzerMutate((uint8_t *)text, len - 1, sizeof(text) - 1);
	/* The limits of names and addresses lie beyond what single mutations reach. */
	for (const size_t wanted = draw(m, 8) ? 0 : draw(m, 1100); len && len < wanted; len++)
		text[len] = text[len - 1];
	text[len] = '\0';
	keel_buffer_append(&changed, m->bytes, at);
	codec_text(&c, &(const char *){ text });
	keel_buffer_append(&changed, m->bytes + end, m->frame.head.len - end);
	if (changed.len > sizeof(m->bytes))
		return;
	memcpy(m->bytes, changed.data, changed.len);
	m->frame.head.len = (uint16_t)changed.len;
}

static void frame_mutate(struct mutation *m, const struct frame *frame)
{
	static void (*const changes[])(struct mutation * m) = {
		sample_insert, sample_insert, frame_repeat,       head_change, payload_resize, window_change,
		window_change, window_change, placeholder_insert, text_change, text_change,
	};

	if (frame->head.len > sizeof(m->bytes) || !draw(m, 10))
		return;
	m->frame = (struct frame){ frame->head, memcpy(m->bytes, frame->payload, frame->head.len) };
	changes[draw(m, KEEL_COUNT(changes))](m);
	frame_append(&m->out, &m->frame);
}

static size_t frames_count(struct keel_cursor in)
{
	struct frame frame;
	size_t n = 0;

	while (n < FRAMES_MAX && input_frame_next(&in, &frame))
		n++;
	return n;
}

size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t max_size, unsigned seed)
{
	struct mutation m = { seed };
	uint8_t first = size ? data[0] : 0;
	struct keel_cursor in;
	struct frame frame;
	size_t n, chosen;

	if (!draw(&m, 100))
		first = (uint8_t)draw(&m, UINT8_MAX + 1);
	m.front = input_front(first);
	keel_buffer_append(&m.out, &first, 1);
	keel_cursor_init(&in, data + 1, size ? size - 1 : 0);
	n = frames_count(in);
	chosen = n && draw(&m, 8) ? draw(&m, n) : n;
	for (size_t i = 0; i < n && input_frame_next(&in, &frame); i++) {
		if (i == chosen)
			frame_mutate(&m, &frame);
		else
			frame_append(&m.out, &frame);
	}
	if (chosen == n)
		sample_insert(&m);
	if (m.out.len <= max_size) {
		size = m.out.len;
		memcpy(data, m.out.data, size);
	}
	keel_buffer_free(&m.out);
	return size;
}
