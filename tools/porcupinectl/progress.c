// SPDX-License-Identifier: GPL-2.0-or-later
/* The progress of a long command, and an estimate of the rest, on standard error. */
#include "tools/porcupinectl/progress.h"

#include <stdio.h>
#include <unistd.h>

#include "tools/lib/keel/clock.h"

#define ESTIMATE_AFTER_MS 1000
#define LINE_EVERY_MS 10000

static struct {
	uint64_t done;                   /* at the last call */
	uint64_t first_done, first_time; /* when the work first advanced; the time is 0 until then */
	uint64_t line_time;
	bool started, drawn;
} progress;

/* From the mean rate since the work first advanced, since a command may begin with a wait. */
static void estimate_format(char *text, size_t size, uint64_t done, uint64_t total, uint64_t now)
{
	double seconds;

	*text = '\0';
	if (done < progress.first_done)
		progress.first_time = 0;
	if (!progress.first_time && progress.started && done > progress.done) {
		progress.first_done = done;
		progress.first_time = now;
	}
	progress.started = true;
	progress.done = done;
	if (!progress.first_time || now < progress.first_time + ESTIMATE_AFTER_MS || done == progress.first_done)
		return;
	seconds = (double)(total - done) * (double)(now - progress.first_time) / 1000 /
		  (double)(done - progress.first_done);
	if (seconds < 100)
		snprintf(text, size, ", about %.0f s left", seconds < 1 ? 1 : seconds);
	else if (seconds < 100 * 60)
		snprintf(text, size, ", about %.0f min left", seconds / 60);
	else
		snprintf(text, size, ", about %.1f h left", seconds / 3600);
}

void progress_show(const char *what, uint64_t done, uint64_t total, bool logged)
{
	const uint64_t now = keel_clock_ms(CLOCK_MONOTONIC);
	char estimate[48];
	unsigned percent;

	if (!total)
		return;
	if (done > total)
		done = total;
	percent = (unsigned)(100 * (double)done / (double)total);
	estimate_format(estimate, sizeof(estimate), done, total, now);
	if (isatty(STDERR_FILENO)) {
		fprintf(stderr, "\r%s%3u %%%s\033[K", what, percent, estimate);
		progress.drawn = true;
	} else if (logged && (!progress.line_time || now >= progress.line_time + LINE_EVERY_MS)) {
		fprintf(stderr, "porcupinectl: %s%u %%%s\n", what, percent, estimate);
		progress.line_time = now;
	}
}

void progress_clear(void)
{
	if (progress.drawn)
		fputs("\r\033[K", stderr);
	progress.drawn = false;
}
