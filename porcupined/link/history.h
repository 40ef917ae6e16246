/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A node's recent measurements at several resolutions, in fixed memory. No I/O and no clock. */
#ifndef PORCUPINED_LINK_HISTORY_H
#define PORCUPINED_LINK_HISTORY_H

#include <stdint.h>

#define HISTORY_POINTS 300

/* X(name, label, peak): a point is the mean of its samples, or with peak their maximum. */
#define HISTORY_SERIES(X) \
	X(RECEIVED, "received", false) \
	X(SENT, "sent out", false) \
	X(DEFERRED, "deferred", false) \
	X(QUEUED, "recipients", true) \
	X(ACCEPT, "mean", false) \
	X(IMAP, "IMAP", true) \
	X(SMTP, "SMTP", true) \
	X(POP3, "POP3", true) \
	X(CPU, "CPU", false) \
	X(NODES_DOWN, "nodes down", true) \
	X(DEGRADED, "degraded", true) \
	X(UNAVAILABLE, "unavailable", true)

/* X(key, label, seconds per point) */
#define HISTORY_SPANS(X) \
	X(10m, "10 minutes", 2) \
	X(2h, "2 hours", 24) \
	X(24h, "24 hours", 288)

enum history_series {
#define X(name, label, peak) HISTORY_##name,
	HISTORY_SERIES(X)
#undef X
		HISTORY_SERIES_COUNT
};

enum history_span {
#define X(key, label, step) HISTORY_SPAN_##key,
	HISTORY_SPANS(X)
#undef X
		HISTORY_SPAN_COUNT
};

/* A zeroed one is empty. */
struct history {
	struct history_ring {
		uint64_t newest; /* its time, divided by the span's step */
		struct history_point {
			float value;
			unsigned samples;
		} points[HISTORY_POINTS][HISTORY_SERIES_COUNT];
	} rings[HISTORY_SPAN_COUNT];
};

/* seconds never falls. A value of NAN is no sample. */
void history_add(struct history *history, uint64_t seconds, const double values[HISTORY_SERIES_COUNT]);
/* Point 0 is the oldest. Returns NAN where there was no sample. */
double history_get(const struct history *history, enum history_span span, enum history_series series, unsigned point);
unsigned history_span_seconds(enum history_span span);
/* An unknown key gives the shortest span. */
enum history_span history_span_find(const char *key);

#endif
