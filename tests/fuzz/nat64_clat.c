// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The CLAT's prefix discovery under any sequence of router advertisements and DNS answers: the prefix is always valid,
 * and no deadline lies in the past. An event is a kind, a delay in seconds, a length in units of 8 bytes, and the data.
 */
#include <stdlib.h>
#include <string.h>

#include "tools/lib/keel/cursor.h"
#include "tools/nat64ctl/clat/core/clat.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(bool holds)
{
	if (!holds)
		abort();
}

static void event_deliver(struct clat_discovery *discovery, uint8_t kind, const uint8_t *data, size_t size,
			  uint64_t now)
{
	const struct in6_addr router = { .s6_addr = { 0xfe, 0x80, [15] = kind } };
	void *copy = malloc(size + !size); /* of the exact size, for the sanitizer */
	struct clat_advert advert;

	require(copy);
	memcpy(copy, data, size);
	if (kind % 2)
		clat_discovery_answer(discovery, copy, size / sizeof(struct in6_addr), kind, now);
	else if (clat_advert_parse(&advert, copy, size, &router, 255))
		clat_discovery_advert(discovery, &advert, now);
	free(copy);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct clat_discovery discovery;
	struct keel_cursor input;
	uint64_t now = 0;

	keel_cursor_init(&input, data, size);
	clat_discovery_init(&discovery, now);
	for (;;) {
		const uint8_t kind = keel_cursor_u8(&input), delay = keel_cursor_u8(&input);
		const size_t length = keel_cursor_u8(&input) * 8;
		const uint8_t *event = keel_cursor_take(&input, length);
		struct clat_prefix prefix, found;
		struct in6_addr record;

		if (!keel_cursor_ok(&input))
			return 0;
		now += delay * 1000;
		event_deliver(&discovery, kind, event, length, now);
		clat_discovery_step(&discovery, now);
		require(clat_discovery_deadline(&discovery) > now);
		prefix = clat_discovery_prefix(&discovery);
		if (!prefix.length)
			continue;
		record = clat_prefix_embed(&prefix, (const uint8_t[]){ 192, 0, 0, 170 });
		require(clat_prefix_is_valid(&prefix) && clat_prefix_extract(&record, &found) &&
			clat_prefix_equal(&prefix, &found));
	}
}
