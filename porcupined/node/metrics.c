// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/metrics.h"

#include <errno.h>
#include <malloc.h>
#include <stdlib.h>

#include "porcupined/mail/mail.h"
#include "tools/lib/keel/cleanup.h"

struct node_metrics node_metric;
void (*_Atomic node_metrics_collect)(void);

#define ROW_COUNTER(field_) .kind = KEEL_COUNTER, .counter = &node_metric.field_
#define ROW_GAUGE(field_) .kind = KEEL_GAUGE, .gauge = &node_metric.field_
#define ROW_HISTOGRAM(field_) .kind = KEEL_HISTOGRAM, .histogram = &node_metric.field_

static const struct keel_metric rows[] = {
#define X(kind_, field_, name_, label_, help_) { .name = name_, .label = label_, .help = help_, ROW_##kind_(field_) },
	NODE_METRICS(X)
#undef X
};

static const struct keel_metric problem_rows[] = {
#define X(NAME, name_, ...)                                                                                            \
	{ .name = "porcupined_problems",                                                                               \
	  .label = "kind=\"" name_ "\"",                                                                               \
	  .help = "Problems of the whole cluster that need a person, by kind.",                                        \
	  .kind = KEEL_GAUGE,                                                                                          \
	  .gauge = &node_metric.problems[PROBLEM_##NAME] },
	PROBLEM_KINDS(X)
#undef X
};

static const struct keel_metric smtp_rows[] = {
#define X(name_, code_, status_, text_, counter_, glue_, description_) \
	{ .name = "porcupined_smtp_refused_total", \
	  .label = "reason=\"" counter_ "\"", \
	  .help = "Negative SMTP and LMTP replies.", \
	  .kind = KEEL_COUNTER, \
	  .counter = &node_metric.smtp_refused[SMTP_REASON_##name_] },
	SMTP_REASONS(X)
#undef X
};

static const struct keel_metric pop3_rows[] = {
#define X(name_, response_, text_, counter_, description_) \
	{ .name = "porcupined_pop3_refused_total", \
	  .label = "reason=\"" counter_ "\"", \
	  .help = "Negative POP3 replies.", \
	  .kind = KEEL_COUNTER, \
	  .counter = &node_metric.pop3_refused[POP3_REASON_##name_] },
	POP3_REASONS(X)
#undef X
};

static const struct keel_metric imap_rows[] = {
#define X(name_, answer_, response_, text_, counter_, description_) \
	{ .name = "porcupined_imap_refused_total", \
	  .label = "reason=\"" counter_ "\"", \
	  .help = "Negative IMAP replies.", \
	  .kind = KEEL_COUNTER, \
	  .counter = &node_metric.imap_refused[IMAP_REASON_##name_] },
	IMAP_REASONS(X)
#undef X
};

static const struct keel_metric managesieve_rows[] = {
#define X(name_, response_, code_, text_, counter_, description_) \
	{ .name = "porcupined_managesieve_refused_total", \
	  .label = "reason=\"" counter_ "\"", \
	  .help = "Negative ManageSieve replies.", \
	  .kind = KEEL_COUNTER, \
	  .counter = &node_metric.managesieve_refused[MANAGESIEVE_REASON_##name_] },
	MANAGESIEVE_REASONS(X)
#undef X
};

int node_metrics_write(struct keel_buffer *out)
{
	const struct mallinfo2 heap = mallinfo2();
	const struct keel_metric *store;
	size_t n;

	if (node_metrics_collect)
		node_metrics_collect();
	keel_gauge_set(&node_metric.heap, (int64_t)(heap.uordblks + heap.hblkhd));
	store = mail_metrics(&n);
	/* the first row of each list is NONE: no refusal */
	keel_metric_write(rows, KEEL_COUNT(rows), out);
	keel_metric_write(problem_rows, KEEL_COUNT(problem_rows), out);
	keel_metric_write(smtp_rows + 1, KEEL_COUNT(smtp_rows) - 1, out);
	keel_metric_write(pop3_rows + 1, KEEL_COUNT(pop3_rows) - 1, out);
	keel_metric_write(imap_rows + 1, KEEL_COUNT(imap_rows) - 1, out);
	keel_metric_write(managesieve_rows + 1, KEEL_COUNT(managesieve_rows) - 1, out);
	keel_metric_write(store, n, out);
	return out->failed;
}
