/* SPDX-License-Identifier: GPL-2.0-or-later */
/* For a process that cannot write its own log. */
#ifndef KEEL_LOG_SINK_H
#define KEEL_LOG_SINK_H

#include "tools/lib/keel/log.h"

typedef void keel_log_sink_fn(enum keel_log_level level, const char *text, const char *const (*pairs)[2], unsigned n);

/* Before the first thread. The sink then gets each event that the level and the rate limits admit. */
void keel_log_to_sink(keel_log_sink_fn *sink);

#endif
