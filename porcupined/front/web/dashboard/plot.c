// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/dashboard/plot.h"

#include <math.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/html.h"

/* The data area in SVG units; it is one unit wide per point. */
#define PLOT_LEFT 40
#define PLOT_TOP 8
#define PLOT_HEIGHT 90
#define DAY_SECONDS 86400

static const struct plot {
	const char *title;
	enum history_series first, last;
	bool clustered;
} plots[] = {
	{ "Messages per second", HISTORY_RECEIVED, HISTORY_DEFERRED },
	{ "Outbound queue", HISTORY_QUEUED, HISTORY_QUEUED },
	{ "Time to acknowledge, ms", HISTORY_ACCEPT, HISTORY_ACCEPT },
	{ "Sessions", HISTORY_IMAP, HISTORY_POP3 },
	{ "Load, % of a core", HISTORY_CPU, HISTORY_CPU },
	{ "Nodes and shards", HISTORY_NODES_DOWN, HISTORY_UNAVAILABLE, true },
};

static const char *const labels[] = {
#define X(name, label, peak) label,
	HISTORY_SERIES(X)
#undef X
};

struct canvas {
	struct keel_buffer *out;
	const struct history *history;
	enum history_span span;
	double top; /* the value at the upper edge */
};

/* The top and its half are round numbers. */
static void canvas_scale(struct canvas *canvas, const struct plot *plot)
{
	static const unsigned steps[] = { 2, 4, 6, 10 };
	double greatest = 0, decade = 1;
	size_t step = 0;

	for (unsigned series = plot->first; series <= plot->last; series++)
		for (unsigned i = 0; i < HISTORY_POINTS; i++) {
			const double value = history_get(canvas->history, canvas->span, series, i);

			greatest = value > greatest ? value : greatest;
		}
	while (10 * decade < greatest)
		decade *= 10;
	while (step < KEEL_COUNT(steps) - 1 && steps[step] * decade < greatest)
		step++;
	canvas->top = steps[step] * decade;
}

static double canvas_y(const struct canvas *canvas, double value)
{
	return PLOT_TOP + PLOT_HEIGHT * (1 - value / canvas->top);
}

static void number_append(struct keel_buffer *out, double value)
{
	if (isnan(value))
		keel_buffer_puts(out, "&ndash;");
	else if (value >= 9999.5)
		keel_buffer_printf(out, "%.0fk", value / 1000);
	else
		keel_buffer_printf(out, value < 10 ? "%.2g" : "%.0f", value);
}

static void axes_append(const struct canvas *canvas, int64_t now)
{
	static const char *const anchors[] = { "start", "middle", "end" };

	for (int i = 0; i < 3; i++) {
		const double value = canvas->top * i / 2, y = canvas_y(canvas, value);
		const int64_t time = (now - (int64_t)history_span_seconds(canvas->span) / 2 * (2 - i)) % DAY_SECONDS;

		keel_buffer_printf(canvas->out, "<path class=grid d='M%d %gh%d'/><text x=%d y=%g text-anchor=end>",
				   PLOT_LEFT, y, HISTORY_POINTS, PLOT_LEFT - 5, y + 3);
		number_append(canvas->out, value);
		keel_buffer_printf(canvas->out, "</text><text x=%d y=%d text-anchor=%s>%02d:%02d</text>",
				   PLOT_LEFT + HISTORY_POINTS * i / 2, PLOT_TOP + PLOT_HEIGHT + 14, anchors[i],
				   (int)(time / 3600), (int)(time / 60 % 60));
	}
}

/* A point without a sample breaks the line; "h0" makes a lone point visible. */
static void line_append(const struct canvas *canvas, enum history_series series, unsigned colour)
{
	bool drawing = false;

	keel_buffer_printf(canvas->out, "<path class='line c%u' d='", colour);
	for (unsigned i = 0; i < HISTORY_POINTS; i++) {
		const double value = history_get(canvas->history, canvas->span, series, i);

		if (!isnan(value))
			keel_buffer_printf(canvas->out, drawing ? "L%u %.1f" : "M%u %.1fh0", PLOT_LEFT + i + 1,
					   canvas_y(canvas, value));
		drawing = !isnan(value);
	}
	keel_buffer_puts(canvas->out, "'/>");
}

static void plot_append(struct canvas *canvas, const struct plot *plot, int64_t now)
{
	struct keel_buffer *out = canvas->out;

	canvas_scale(canvas, plot);
	keel_html_append(out, "<figure><figcaption>%s</figcaption><svg viewBox='0 0 344 116' role=img aria-label='%s'>",
			 plot->title, plot->title);
	axes_append(canvas, now);
	for (unsigned i = plot->last - plot->first + 1; i--;)
		line_append(canvas, plot->first + i, i);
	keel_buffer_puts(out, "</svg><p class=legend>");
	for (unsigned series = plot->first; series <= plot->last; series++) {
		keel_buffer_printf(out, "<span><i class=c%u></i>%s <b>", series - plot->first, labels[series]);
		number_append(out, history_get(canvas->history, canvas->span, series, HISTORY_POINTS - 1));
		keel_buffer_puts(out, "</b></span>");
	}
	keel_buffer_puts(out, "</p></figure>");
}

void plots_append(struct keel_buffer *out, const struct history *history, enum history_span span, int64_t now,
		  bool clustered)
{
	struct canvas canvas = { out, history, span };

	for (size_t i = 0; i < KEEL_COUNT(plots); i++)
		if (clustered || !plots[i].clustered)
			plot_append(&canvas, &plots[i], now);
}
