// SPDX-License-Identifier: GPL-2.0-or-later
/* The log and the trace of a front, which the core writes. */
#include "porcupined/front/inbound/body_log.h"
#include "porcupined/front/process/backend.h"
#include "porcupined/front/process/lane.h"
#include "porcupined/front/process/service.h"
#include "tools/lib/keel/log_sink.h"

static _Thread_local uint64_t last_event;            /* its outbox_position() */
static _Thread_local struct keel_buffer *body_lines; /* see body_log.h */

void body_log_begin(struct mail_body *body)
{
	keel_assert(!body_lines);
	body_lines = remote_body_lines(body->spool);
}

void body_log_end(void)
{
	body_lines = NULL;
}

static void line_encode(struct keel_buffer *out, enum keel_log_level level, const char *text,
			const char *const (*pairs)[2], unsigned n)
{
	struct codec c = codec_writer(out);

	codec_number(&c, level, KEEL_LOG_LEVELS);
	codec_text(&c, &text);
	codec_number(&c, n, LINK_PAIRS_MAX);
	for (unsigned i = 0; i < n; i++) {
		codec_text(&c, &(const char *){ pairs[i][0] });
		codec_optional_text(&c, &(const char *){ pairs[i][1] });
	}
}

static void line_send(enum keel_log_level level, const char *text, const char *const (*pairs)[2], unsigned n)
{
	struct keel_buffer request = { 0 };

	if (body_lines && level == KEEL_LOG_INFO) {
		keel_buffer_le32(body_lines, LINK_LOG);
		line_encode(body_lines, level, text, pairs, n);
		return;
	}
	line_encode(&request, level, text, pairs, n);
	/* Other lines are rare, and may be the last before a crash, so the thread waits until the core has written them. */
	if (core_may_wait())
		core_ask(LINK_LOG, &request, NULL);
	else
		core_send(LINK_LOG, &request, NULL);
}

void core_log_open(void)
{
	keel_log_to_sink(line_send);
}

bool core_trace_is_on(void)
{
	return core_shared->is_tracing;
}

static void event_encode(struct keel_buffer *out, struct trace_event event)
{
	struct codec c = codec_writer(out);

	codec_text(&c, &event.kind);
#define X(member, key, compared) codec_optional_text(&c, &event.member);
	TRACE_FIELDS(X)
#undef X
}

void core_trace_event(const struct trace_event *event)
{
	struct keel_buffer request = { 0 };

	if (body_lines) {
		keel_buffer_le32(body_lines, LINK_TRACE);
		event_encode(body_lines, *event);
		return;
	}
	event_encode(&request, *event);
	core_send(LINK_TRACE, &request, NULL);
	last_event = outbox_position();
}

void core_trace_settle(void)
{
	if (last_event && core_shared->requests < last_event)
		core_ask(LINK_BARRIER, &(struct keel_buffer){ 0 }, NULL);
	last_event = 0;
	core_settle();
}
