// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/trace/event.h"

#include <string.h>
#include <time.h>

#include "porcupined/node/trace/record.h"
#include "porcupined/node/trace/trace.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"

#define REFUSALS_LOGGED_PER_MINUTE 1000

static void event_log(const struct trace_event *event, enum trace_stream stream)
{
	static struct keel_log_limit limit = { .burst = REFUSALS_LOGGED_PER_MINUTE, .interval = 60 };
	const char *pairs[TRACE_FIELD_COUNT][2];
	char text[32] = "mail ";
	unsigned n = 0;

#define X(member, key, compared) \
	pairs[n][0] = key; \
	pairs[n][1] = event->member; \
	n += pairs[n][0] && event->member && *event->member;
	TRACE_FIELDS(X)
#undef X
	strncat(text, event->kind, sizeof(text) - sizeof("mail "));
	keel_log_pairs(stream == TRACE_REFUSALS ? &limit : NULL, KEEL_LOG_INFO, text, (const char *const(*)[2])pairs,
		       n);
}

bool trace_is_on(const struct trace *trace)
{
	return trace || keel_log_on(KEEL_LOG_INFO);
}

void trace_event(struct trace *trace, const struct trace_event *event)
{
	const enum trace_stream stream = strcmp(event->kind, "refused") ? TRACE_MESSAGES : TRACE_REFUSALS;
	char record[TRACE_RECORD_MAX];

	if (keel_log_on(KEEL_LOG_INFO))
		event_log(event, stream);
	if (!trace)
		return;
	trace_append(trace, stream, record, trace_record_format(record, keel_clock_us(CLOCK_REALTIME), event));
}

void trace_login(struct trace *trace, const struct trace_event *event)
{
	char record[TRACE_RECORD_MAX];

	if (trace)
		trace_append(trace, TRACE_REFUSALS, record,
			     trace_record_format(record, keel_clock_us(CLOCK_REALTIME), event));
}
