/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns the node's metrics into the history that the dashboard plots. */
#ifndef PORCUPINED_DAEMON_WEB_SAMPLER_H
#define PORCUPINED_DAEMON_WEB_SAMPLER_H

#include "porcupined/link/history.h"

/* A zeroed one is ready. */
struct sampler {
	struct history history;
	struct sampler_counters {
		uint64_t ms, cpu_ns, received, sent, deferred, accepts, accept_ns;
	} previous;
};

/* Takes one sample; to be called every second. */
void sampler_tick(struct sampler *sampler);

#endif
