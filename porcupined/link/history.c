// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/link/history.h"

#include <math.h>
#include <stdbool.h>
#include <string.h>

static const struct {
	const char *key;
	unsigned step;
} spans[] = {
#define X(key, label, step) { #key, step },
	HISTORY_SPANS(X)
#undef X
};

static const bool peaks[] = {
#define X(name, label, peak) peak,
	HISTORY_SERIES(X)
#undef X
};

static void ring_advance(struct history_ring *ring, uint64_t slot)
{
	for (uint64_t i = 1; i <= slot - ring->newest && i <= HISTORY_POINTS; i++)
		memset(ring->points[(ring->newest + i) % HISTORY_POINTS], 0, sizeof(*ring->points));
	ring->newest = slot;
}

static void point_add(struct history_point *point, float value, bool peak)
{
	point->samples++;
	if (!peak)
		point->value += (value - point->value) / (float)point->samples;
	else if (value > point->value)
		point->value = value;
}

void history_add(struct history *history, uint64_t seconds, const double values[HISTORY_SERIES_COUNT])
{
	for (unsigned span = 0; span < HISTORY_SPAN_COUNT; span++) {
		struct history_ring *ring = &history->rings[span];

		ring_advance(ring, seconds / spans[span].step);
		for (unsigned i = 0; i < HISTORY_SERIES_COUNT; i++)
			if (!isnan(values[i]))
				point_add(&ring->points[ring->newest % HISTORY_POINTS][i], (float)values[i], peaks[i]);
	}
}

double history_get(const struct history *history, enum history_span span, enum history_series series, unsigned point)
{
	const struct history_ring *ring = &history->rings[span];
	const struct history_point *found = &ring->points[(ring->newest + 1 + point) % HISTORY_POINTS][series];

	return found->samples ? found->value : NAN;
}

unsigned history_span_seconds(enum history_span span)
{
	return spans[span].step * HISTORY_POINTS;
}

enum history_span history_span_find(const char *key)
{
	for (unsigned span = 0; span < HISTORY_SPAN_COUNT; span++)
		if (!strcmp(spans[span].key, key))
			return span;
	return 0;
}
