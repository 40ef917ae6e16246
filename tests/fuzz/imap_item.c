// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Computes every item of any messages, and threads them. The input is a list of messages separated by form feeds.
 * Watched: items keep their limits, and both algorithms name each message once, in balanced parentheses.
 */
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/message/preview.h"
#include "porcupined/protocol/imap/search/thread.h"
#include "tools/lib/keel/utf8.h"

#define MESSAGES_MAX 64

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct source {
	const uint8_t *data;
	size_t size, at;
};

static void require(bool holds, const char *what)
{
	if (!holds) {
		fprintf(stderr, "fuzz imap_item: %s\n", what);
		abort();
	}
}

static int source_detail(void *arg, struct imap_message *message)
{
	message->size = ((const struct source *)arg)->size;
	return 0;
}

static int source_open(void *arg, const struct imap_message *message)
{
	((struct source *)arg)->at = 0;
	return 0;
}

static ssize_t source_next(void *arg, const uint8_t **data)
{
	struct source *source = arg;
	const size_t n = source->size - source->at < 37 ? source->size - source->at : 37;

	*data = source->data + source->at;
	source->at += n;
	return (ssize_t)n;
}

static void source_close(void *arg)
{
}

static void items_check(struct source *source, struct imap_thread_item *thread)
{
	static const struct imap_backend backend = {
		.message = source_detail, .read = source_open, .next = source_next, .read_end = source_close
	};
	struct keel_buffer out = { 0 };
	struct imap_content content;

	imap_content_init(&content, &backend, source);
	for (enum imap_item item = 0; item <= IMAP_ITEM_DISPLAYTO; item++) {
		keel_buffer_clear(&out);
		require(!imap_item_append(&content, item, &out), "an item fails");
		if (item == IMAP_ITEM_THREAD)
			memcpy(thread, out.data, out.len);
		else if (item == IMAP_ITEM_PREVIEW && out.len)
			require(out.len <= (size_t)4 * MESSAGE_PREVIEW_MAX && keel_is_utf8(out.data, out.len),
				"a preview is too long or no UTF-8");
		else if (item >= IMAP_ITEM_SUBJECT && out.len)
			require(out.len <= IMAP_SORT_TEXT_MAX && !memchr(out.data, '\0', out.len), "a bad text key");
	}
	imap_content_free(&content);
	keel_buffer_free(&out);
}

static void threads_check(const struct imap_thread_item *items, uint32_t count, bool by_references)
{
	struct imap_threads threads = { .by_references = by_references };
	struct imap_order dates = { 0 };
	struct keel_buffer out = { 0 };
	bool seen[MESSAGES_MAX + 1] = { true };
	int depth = 0;

	for (uint32_t i = 0; i < count; i++)
		require(!imap_threads_add(&threads, &items[i], i + 1, &dates), "adding fails");
	require(!imap_order_step(&dates) && !imap_threads_write(&threads, &dates, &out), "threading fails");
	for (char *at = (char *)keel_buffer_text(&out); *at; at++) {
		if (*at >= '0' && *at <= '9') {
			const unsigned long number = strtoul(at, &at, 10);

			require(depth && number <= MESSAGES_MAX && !seen[number], "a message twice or outside");
			seen[number] = true;
			count--;
		}
		depth += (*at == '(') - (*at == ')');
		require(depth >= 0 && !(*at == '(' && at[1] == ')'), "an empty or unopened list");
	}
	require(!depth && !count, "an open list or a missing message");
	imap_threads_free(&threads);
	imap_order_free(&dates);
	keel_buffer_free(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct imap_thread_item items[MESSAGES_MAX];
	uint32_t count = 0;

	for (size_t at = 0; at < size && count < MESSAGES_MAX;) {
		const uint8_t *end = memchr(data + at, '\f', size - at);
		struct source source = { data + at, end ? (size_t)(end - data) - at : size - at, 0 };

		items_check(&source, &items[count++]);
		at += source.size + 1;
	}
	threads_check(items, count, true);
	threads_check(items, count, false);
	return 0;
}
