// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The input is what a milter sends. The result must not depend on how it is split, the header and the body must stay
 * well-formed, and only an accepting filter may change anything.
 */
#include <stdlib.h>

#include "tests/unit/protocol/milter/replay.h"

#define RECEIVED "Received: by mx\r\n"
#define HEADER RECEIVED "Subject: one\r\n\ttwo\r\nX-Spam: Yes\r\nReceived: by other\r\n"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool condition)
{
	if (!condition)
		abort();
}

static void lines_check(const struct keel_buffer *text)
{
	for (size_t i = 0; i < text->len; i++)
		require((text->data[i] == '\n') == (i && text->data[i - 1] == '\r'));
	require(!text->len || text->data[text->len - 1] == '\n');
}

static void header_check(struct keel_buffer *header)
{
	struct message_field field;
	struct keel_cursor c;

	lines_check(header);
	keel_cursor_init(&c, header->data, header->len);
	while (message_field_next(&c, &field))
		require(field.name.len);
	require(!keel_cursor_left(&c) && strstr(keel_buffer_text(header), RECEIVED));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct replay replay = { .header = HEADER, .body = "some text\r\n", .replies = data, .len = size };
	struct replay_result whole, split;
	const char *summary;

	replay_run(&replay, size, 1, &whole);
	replay_run(&replay, 0, 1 + size % 3, &split);
	require(replay_results_equal(&whole, &split));
	header_check(&whole.header);
	lines_check(&whole.body);
	summary = keel_buffer_text(&whole.summary);
	for (const char *at = summary; *at; at++)
		require((uint8_t)*at >= ' ');
	if (strncmp(summary, "accepted", 8) != 0)
		require(!strcmp(keel_buffer_text(&whole.header), HEADER) &&
			strstr(summary, "] <a@client.example> b@example.org c@example.org"));
	replay_result_free(&whole);
	replay_result_free(&split);
	return 0;
}
