// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/protocol/milter/replay.h"

#include <stdlib.h>

static void commands_show(const struct keel_buffer *out, struct keel_buffer *shown)
{
	struct keel_cursor c;

	keel_cursor_init(&c, out->data, out->len);
	while (keel_cursor_left(&c)) {
		const uint32_t len = keel_cursor_be32(&c);
		const uint8_t *data = keel_cursor_take(&c, len);

		if (!data || !len || len - 1 > MILTER_CHUNK_MAX)
			abort();
		for (uint32_t i = 0; i < len; i++)
			keel_buffer_putc(shown, !data[i] ? '|'
						: (data[i] < ' ' && !strchr("\t\n", data[i])) || data[i] > '~'
							? '~'
							: data[i]);
		keel_buffer_putc(shown, '\n');
	}
}

static void summary_write(const struct milter_session *s, const struct milter_draft *draft, struct keel_buffer *out)
{
	size_t n;
	const struct milter_recipient *rows = milter_draft_recipients(draft, &n);

	keel_buffer_printf(out, "%s [%s] <%s>",
			   s->stage == MILTER_STAGE_DONE ? milter_verdict_name(s->verdict) : "waiting", s->text,
			   milter_draft_text(draft, draft->sender));
	for (size_t i = 0; i < n; i++)
		keel_buffer_printf(out, " %s%s",
				   rows[i].removed ? "-"
				   : rows[i].added ? "+"
						   : "",
				   milter_draft_text(draft, rows[i].address));
	if (draft->quarantined)
		keel_buffer_printf(out, " quarantine=%s", draft->reason);
	if (milter_header_is_spam(&draft->header))
		keel_buffer_puts(out, " spam");
}

void replay_run(const struct replay *replay, size_t first, size_t size, struct replay_result *result)
{
	static const struct milter_client plain = {
		.host = "mx", .daemon = "d", .id = "ID", .address = "192.0.2.1", .helo = "helo"
	};
	const uint8_t *at = replay->replies, *end = at + first, *last = at + replay->len;
	const char *body = replay->body;
	struct milter_draft draft = { 0 };
	struct keel_buffer out = { 0 };
	struct milter_session s;

	*result = (struct replay_result){ 0 };
	if (milter_header_parse(&draft.header, replay->header, strlen(replay->header)) ||
	    milter_draft_set_sender(&draft, "a@client.example") ||
	    milter_draft_list_recipient(&draft, "b@example.org") ||
	    milter_draft_list_recipient(&draft, "c@example.org"))
		abort();
	milter_session_init(&s, replay->client ?: &plain, &draft);
	for (;;) {
		const enum milter_event event = milter_session_step(&s, &at, end, &out);
		const size_t n = strnlen(body, 8);

		keel_buffer_append(&result->body, s.body.data, s.body.len);
		s.body.len = 0;
		if (event == MILTER_EVENT_BODY) {
			milter_session_body(&s, body, n, &out);
			body += n;
		} else if (event == MILTER_EVENT_END || end == last) {
			break;
		} else if (at == end) {
			end += (size_t)(last - end) < size ? (size_t)(last - end) : size;
		} else {
			abort();
		}
	}
	if (s.verdict != MILTER_VERDICT_ACCEPT)
		result->body.len = 0;
	commands_show(&out, &result->commands);
	summary_write(&s, &draft, &result->summary);
	milter_header_write(&draft.header, &result->header);
	milter_session_exit(&s);
	milter_draft_free(&draft);
	keel_buffer_free(&out);
}

static bool buffers_equal(const struct keel_buffer *a, const struct keel_buffer *b)
{
	return a->len == b->len && (!a->len || !memcmp(a->data, b->data, a->len));
}

bool replay_results_equal(const struct replay_result *a, const struct replay_result *b)
{
	return buffers_equal(&a->commands, &b->commands) && buffers_equal(&a->summary, &b->summary) &&
	       buffers_equal(&a->header, &b->header) && buffers_equal(&a->body, &b->body);
}

void replay_result_free(struct replay_result *result)
{
	keel_buffer_free(&result->commands);
	keel_buffer_free(&result->summary);
	keel_buffer_free(&result->header);
	keel_buffer_free(&result->body);
}
