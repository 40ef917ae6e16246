// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/web/sampler.h"

#include <math.h>

#include "porcupined/net/loop.h"
#include "porcupined/node/cpu.h"
#include "porcupined/node/metrics.h"

static struct sampler_counters counters_read(void)
{
	struct sampler_counters counters = { .ms = loop_monotonic_ms(),
					     .received = node_metric.received,
					     .sent = node_metric.sent,
					     .deferred = node_metric.sent_later,
					     .accept_ns = node_metric.accept.sum_ns };

	counters.cpu_ns = node_cpu_ns();
	for (unsigned i = 0; i < KEEL_HISTOGRAM_BUCKETS; i++)
		counters.accepts += node_metric.accept.bucket[i];
	return counters;
}

/* How much one counter has grown per unit of another. */
static double growth_ratio(uint64_t growth, uint64_t base_growth)
{
	return base_growth ? (double)growth / (double)base_growth : NAN;
}

void sampler_tick(struct sampler *sampler)
{
	const struct sampler_counters now = counters_read(), *then = &sampler->previous;
	const uint64_t ms = then->ms ? now.ms - then->ms : 0;
	const struct node_metrics *metric = &node_metric;
	const double values[HISTORY_SERIES_COUNT] = {
		[HISTORY_RECEIVED] = 1000 * growth_ratio(now.received - then->received, ms),
		[HISTORY_SENT] = 1000 * growth_ratio(now.sent - then->sent, ms),
		[HISTORY_DEFERRED] = 1000 * growth_ratio(now.deferred - then->deferred, ms),
		[HISTORY_QUEUED] = (double)metric->queued,
		[HISTORY_ACCEPT] = growth_ratio(now.accept_ns - then->accept_ns, now.accepts - then->accepts) / 1e6,
		[HISTORY_IMAP] = (double)metric->imap_sessions,
		[HISTORY_SMTP] = (double)(metric->smtp_sessions + metric->lmtp_sessions + metric->submission_sessions),
		[HISTORY_POP3] = (double)metric->pop3_sessions,
		[HISTORY_CPU] = growth_ratio(now.cpu_ns - then->cpu_ns, ms) / 1e4,
		[HISTORY_NODES_DOWN] = (double)(metric->cluster_nodes - metric->cluster_nodes_up),
		[HISTORY_DEGRADED] = (double)metric->cluster_shards_degraded,
		[HISTORY_UNAVAILABLE] = (double)metric->cluster_shards_unavailable,
	};

	history_add(&sampler->history, now.ms / 1000, values);
	sampler->previous = now;
}
