// SPDX-License-Identifier: GPL-2.0-or-later
/* A log of who had what, of any octets: what can be read as a line is written the same, and an answer names only who had the port then. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "tools/nat64ctl/log/history.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct history history;

static void require(int holds)
{
	if (!holds)
		abort();
}

static void take(const char *line, size_t n, struct keel_buffer *text, struct keel_buffer *twice)
{
	struct record record, again;

	if (record_parse(line, n, &record)) {
		history_take_bad(&history);
		return;
	}
	keel_buffer_clear(text);
	record_write(text, &record);
	require(!text->failed && text->len > 1 && text->len < RECORD_LINE_MAX);
	require(!record_parse((const char *)text->data, text->len - 1, &again));
	keel_buffer_clear(twice);
	record_write(twice, &again);
	require(twice->len == text->len && !memcmp(twice->data, text->data, text->len));
	history_take(&history, &record);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct history_query query = { .address.s_addr = htonl(0xc0000201),
					     .port = 1024,
					     .protocol = RECORD_ANY_PROTOCOL,
					     .from = 1796126400000LL,
					     .until = 1796126401000LL };
	const char *at = (const char *)data, *end = at + size;
	struct keel_buffer text, twice;

	keel_buffer_init(&text, 4096);
	keel_buffer_init(&twice, 4096);
	history_begin(&history, &query);
	while (at < end) {
		const char *newline = memchr(at, '\n', (size_t)(end - at));
		const char *stop = newline ? newline : end;

		take(at, (size_t)(stop - at), &text, &twice);
		at = newline ? newline + 1 : end;
	}
	history_end(&history);
	for (const struct history_holder *holder = history_next(&history, NULL); holder;
	     holder = history_next(&history, holder))
		require(holder->since < query.until && holder->until >= query.from && holder->holding.first <= 1024 &&
			holder->holding.last >= 1024 && holder->holding.pool.s_addr == query.address.s_addr);
	keel_buffer_free(&text);
	keel_buffer_free(&twice);
	return 0;
}
