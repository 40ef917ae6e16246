// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/clock_reading.h"

#include <string.h>
#include <sys/param.h>

#include "tools/lib/keel/cursor.h"

#define FORMAT_VERSION 1

static uint64_t gap_length(struct clock_gap gap)
{
	return gap.to > gap.from ? gap.to - gap.from : 0;
}

static struct clock_gap gap_intersect(struct clock_gap a, struct clock_gap b)
{
	return (struct clock_gap){ MAX(a.from, b.from), MIN(a.to, b.to) };
}

static void gap_append(struct clock_reading *reading, struct clock_gap gap)
{
	size_t shortest = 0;

	if (gap_length(gap) <= CLOCK_TOLERANCE)
		return;
	if (reading->n == CLOCK_GAPS_MAX) {
		for (size_t i = 1; i < reading->n; i++)
			if (gap_length(reading->gaps[i]) < gap_length(reading->gaps[shortest]))
				shortest = i;
		/* Moving a gap to a later time makes no age greater. */
		if (shortest + 1 < reading->n)
			reading->gaps[shortest + 1].from -= gap_length(reading->gaps[shortest]);
		else
			gap.from -= gap_length(reading->gaps[shortest]);
		reading->n--;
		memmove(reading->gaps + shortest, reading->gaps + shortest + 1, (reading->n - shortest) * sizeof(gap));
	}
	reading->gaps[reading->n++] = gap;
}

uint64_t clock_reading_age(const struct clock_reading *reading, uint64_t since)
{
	const struct clock_gap span = { since, reading->now };
	uint64_t age = gap_length(span);

	for (size_t i = 0; i < reading->n; i++)
		age -= gap_length(gap_intersect(span, reading->gaps[i]));
	return age;
}

void clock_reading_advance(struct clock_reading *reading, uint64_t now, uint64_t measured)
{
	struct clock_reading next = { now, .first = reading->now ? MIN(reading->first, now) : now };

	/* A clock that is set back takes back its jump. */
	for (size_t i = 0; i < reading->n; i++)
		gap_append(&next, gap_intersect(reading->gaps[i], (struct clock_gap){ 0, now }));
	if (reading->now)
		gap_append(&next, (struct clock_gap){ reading->now + measured, now });
	*reading = next;
}

void clock_reading_merge(struct clock_reading *reading, const struct clock_reading *other)
{
	struct clock_reading next = { reading->now, .first = MIN(reading->first, other->first) };

	if (!other->now)
		return;
	if (!reading->now) {
		*reading = *other;
		return;
	}
	for (size_t k = 0; k < other->n; k++)
		gap_append(&next, gap_intersect(other->gaps[k], (struct clock_gap){ 0, reading->first }));
	for (size_t i = 0; i < reading->n; i++) {
		/* A new node has not measured the time before its first start. */
		gap_append(&next, gap_intersect(reading->gaps[i], (struct clock_gap){ 0, other->first }));
		for (size_t k = 0; k < other->n; k++)
			gap_append(&next, gap_intersect(reading->gaps[i], other->gaps[k]));
		/* The other node may not have made the same jump yet. */
		gap_append(&next, gap_intersect(reading->gaps[i], (struct clock_gap){ other->now, UINT64_MAX }));
	}
	*reading = next;
}

void clock_reading_encode(const struct clock_reading *reading, struct keel_buffer *out)
{
	keel_buffer_le64(out, FORMAT_VERSION);
	keel_buffer_le64(out, reading->first);
	keel_buffer_le64(out, reading->now);
	for (size_t i = 0; i < reading->n; i++) {
		keel_buffer_le64(out, reading->gaps[i].from);
		keel_buffer_le64(out, reading->gaps[i].to);
	}
}

bool clock_reading_decode(struct clock_reading *reading, const void *data, size_t len)
{
	struct clock_reading found = { 0 };
	struct keel_cursor in;
	uint64_t end;

	*reading = found;
	keel_cursor_init(&in, data, len);
	if (keel_cursor_le64(&in) != FORMAT_VERSION)
		return false;
	found.first = end = keel_cursor_le64(&in);
	found.now = keel_cursor_le64(&in);
	while (keel_cursor_ok(&in) && keel_cursor_left(&in)) {
		const uint64_t from = keel_cursor_le64(&in), to = keel_cursor_le64(&in);

		if (found.n == CLOCK_GAPS_MAX || from < end || to <= from)
			return false;
		found.gaps[found.n++] = (struct clock_gap){ from, to };
		end = to;
	}
	if (!keel_cursor_ok(&in) || end > found.now || found.now > INT64_MAX)
		return false;
	*reading = found;
	return true;
}
