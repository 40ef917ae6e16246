// SPDX-License-Identifier: GPL-2.0-or-later
/* The log and the trace of a front, which the core writes. */
#include "porcupined/front/process/core.h"
#include "porcupined/node/trace/event.h"
#include "tools/lib/keel/log_sink.h"

static _Thread_local bool has_unsettled_events;

/* A line is rare, and may be the last before a crash, so its thread waits until the core has written it. */
static void line_send(enum keel_log_level level, const char *text, const char *const (*pairs)[2], unsigned n)
{
	struct keel_buffer request = { 0 };
	struct codec c = codec_writer(&request);

	codec_number(&c, level, KEEL_LOG_LEVELS);
	codec_text(&c, &text);
	codec_number(&c, n, LINK_PAIRS_MAX);
	for (unsigned i = 0; i < n; i++) {
		codec_text(&c, &(const char *){ pairs[i][0] });
		codec_optional_text(&c, &(const char *){ pairs[i][1] });
	}
	if (core_may_wait())
		core_ask(LINK_LOG, &request, NULL);
	else
		core_send(LINK_LOG, &request, NULL);
}

void core_log_open(void)
{
	keel_log_to_sink(line_send);
}

bool trace_is_on(const struct trace *trace)
{
	return core_shared->is_tracing;
}

void trace_event(struct trace *trace, const struct trace_event *event)
{
	struct keel_buffer request = { 0 };
	struct codec c = codec_writer(&request);
	struct trace_event copy = *event;

	codec_text(&c, &copy.kind);
#define X(member, key, compared) codec_optional_text(&c, &copy.member);
	TRACE_FIELDS(X)
#undef X
	has_unsettled_events = true;
	core_send(LINK_TRACE, &request, NULL);
}

void trace_settle(void)
{
	if (has_unsettled_events)
		core_ask(LINK_BARRIER, &(struct keel_buffer){ 0 }, NULL);
	has_unsettled_events = false;
	core_settle();
}
