/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The history as inline SVG. */
#ifndef PORCUPINED_FRONT_WEB_DASHBOARD_PLOT_H
#define PORCUPINED_FRONT_WEB_DASHBOARD_PLOT_H

#include "porcupined/link/history.h"
#include "tools/lib/keel/buffer.h"

/* Appends one figure for each plot. now is the time of the newest point, in Unix seconds. */
void plots_append(struct keel_buffer *out, const struct history *history, enum history_span span, int64_t now,
		  bool clustered);

#endif
