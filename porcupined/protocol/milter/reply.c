// SPDX-License-Identifier: GPL-2.0-or-later
/* A filter's replies: verdicts at any stage, and edits at the end of the message. */
#include <errno.h>
#include <stdio.h>

#include "porcupined/protocol/milter/session.h"

#define DIGITS "0123456789"

/* ---- verdicts ---- */

static void verdict_set(struct milter_session *s, enum milter_verdict verdict)
{
	s->verdict = verdict;
	s->stage = MILTER_STAGE_QUIT;
	s->awaiting = false;
}

static void body_finish(struct milter_session *s)
{
	const struct smtp_piece piece = smtp_repair_finish(&s->lines);

	keel_buffer_append(&s->body, piece.data, piece.len);
	if (piece.len ? piece.data[piece.len - 1] != '\n' : s->line_open)
		keel_buffer_puts(&s->body, "\r\n");
}

static void verdict_accept(struct milter_session *s)
{
	if (s->replaced)
		body_finish(s);
	if (s->body.failed) {
		milter_session_fail(s, "out of memory");
		return;
	}
	if (s->edits) {
		milter_draft_free(s->draft);
		*s->draft = s->edited;
		s->edited = (struct milter_draft){ 0 };
	}
	/* The filter got them as a part of the body. */
	if (s->replaced)
		milter_header_remove_strays(&s->draft->header);
	verdict_set(s, MILTER_VERDICT_ACCEPT);
}

/* Appends n octets of text to a string of at most MILTER_TEXT_MAX. libmilter's callers double a percent sign. */
static void text_append(char *to, const char *text, size_t n)
{
	size_t len = strlen(to);

	for (size_t i = 0; i < n && len < MILTER_TEXT_MAX; i++) {
		i += text[i] == '%' && i + 1 < n && text[i + 1] == '%';
		to[len++] = (char)(text[i] >= ' ' && text[i] <= '~' ? text[i] : text[i] == '\t' ? ' ' : '?');
	}
	to[len] = '\0';
}

/* The length of the enhanced status code (RFC 3463) that text begins with, or 0. */
static size_t status_measure(const char *text)
{
	size_t len = 1;

	if (!*text || !strchr("245", *text))
		return 0;
	for (int part = 0; part < 2; part++) {
		const size_t digits = text[len] == '.' ? strspn(text + len + 1, DIGITS) : 0;

		if (!digits || digits > 3)
			return 0;
		len += 1 + digits;
	}
	return strchr(" \r\n", text[len]) ? len : 0;
}

static const char *line_skip_code(const char *line)
{
	return strspn(line, DIGITS) == 3 && strchr(" -\r\n", line[3]) ? line + 3 + (line[3] == ' ' || line[3] == '-')
								      : line;
}

/* Makes one well-formed line of the filter's reply, which may have several. */
static void reply_code_take(struct milter_session *s, const char *reply)
{
	const char *status = line_skip_code(reply);
	const size_t status_len = status_measure(status);
	size_t bare;

	if (status == reply || (*reply != '4' && *reply != '5') || reply[1] > '5') {
		milter_session_fail(s, "reply code is not 4xx or 5xx");
		return;
	}
	/* 421 would end the client's session. */
	bare = (size_t)snprintf(s->text, sizeof(s->text), "%.3s %c%.*s", strncmp(reply, "421", 3) ? reply : "451",
				*reply, status_len ? (int)status_len - 1 : 4, status_len ? status + 1 : ".7.1");
	for (const char *at = reply; *at; at += strspn(at, "\r\n")) {
		size_t len;

		at = line_skip_code(at);
		at += status_measure(at);
		at += strspn(at, " \t");
		len = strcspn(at, "\r\n");
		text_append(s->text, " ", len > 0);
		text_append(s->text, at, len);
		at += len;
	}
	if (!s->text[bare])
		snprintf(s->text + bare, sizeof(s->text) - bare, " Message refused by a mail filter");
	verdict_set(s, *reply == '4' ? MILTER_VERDICT_TEMPFAIL : MILTER_VERDICT_REJECT);
}

/* rspamd sets options that it was not offered, so those are ignored. So is a list of macros. */
static void negotiation_take(struct milter_session *s, struct keel_cursor *c)
{
	s->version = keel_cursor_be32(c);
	keel_cursor_be32(c);
	s->options = keel_cursor_be32(c) | (s->version < MILTER_VERSION_DATA ? MILTER_OPTION_NO_DATA : 0);
	s->awaiting = false;
	if (!keel_cursor_ok(c))
		milter_session_fail(s, "truncated negotiation");
	else if (s->version < MILTER_VERSION_OLDEST || s->version > MILTER_VERSION)
		milter_session_fail(s, "milter protocol version %u is not supported", s->version);
	else if (!s->draft)
		verdict_set(s, MILTER_VERDICT_ACCEPT);
	else
		milter_session_next_stage(s);
}

static void dialogue_continue(struct milter_session *s, bool skip)
{
	s->awaiting = false;
	if (s->stage == MILTER_STAGE_END)
		verdict_accept(s);
	else if (skip ||
		 (s->stage != MILTER_STAGE_RCPT && s->stage != MILTER_STAGE_FIELD && s->stage != MILTER_STAGE_BODY))
		milter_session_next_stage(s);
}

/* ---- edits ---- */

static const char *string_take(struct keel_cursor *c)
{
	const size_t left = keel_cursor_left(c);
	const uint8_t *nul = left ? memchr(c->at, '\0', left) : NULL;

	return (const char *)keel_cursor_take(c, nul ? (size_t)(nul - c->at) + 1 : left + 1);
}

static int field_edit(struct milter_session *s, enum milter_reply code, struct keel_cursor *c)
{
	const uint32_t index = code == MILTER_REPLY_ADD_FIELD ? UINT32_MAX : keel_cursor_be32(c);
	const char *name = string_take(c), *value = string_take(c);
	const bool space = !(s->options & MILTER_OPTION_LEADING_SPACE);

	if (!name || !value)
		return -EINVAL;
	return code == MILTER_REPLY_CHANGE_FIELD ? milter_header_change(&s->edited.header, index, name, value, space)
						 : milter_header_insert(&s->edited.header, index, name, value, space);
}

/* ESMTP parameters behind an address are ignored. */
static int edit_apply(struct milter_session *s, enum milter_reply code, struct keel_cursor *c)
{
	struct milter_draft *draft = &s->edited;
	const char *text;

	if (code == MILTER_REPLY_ADD_FIELD || code == MILTER_REPLY_INSERT_FIELD || code == MILTER_REPLY_CHANGE_FIELD)
		return field_edit(s, code, c);
	text = string_take(c);
	if (!text)
		return -EINVAL;
	switch (code) {
	case MILTER_REPLY_CHANGE_SENDER:
		return milter_draft_change_sender(draft, text);
	case MILTER_REPLY_REMOVE_RECIPIENT:
		return milter_draft_remove_recipient(draft, text);
	case MILTER_REPLY_QUARANTINE:
		draft->quarantined = true;
		*draft->reason = '\0';
		text_append(draft->reason, text, strlen(text));
		return 0;
	default:
		return milter_draft_add_recipient(draft, text);
	}
}

static const char *edit_name(enum milter_reply code)
{
	switch (code) {
	case MILTER_REPLY_ADD_FIELD:
	case MILTER_REPLY_INSERT_FIELD:
	case MILTER_REPLY_CHANGE_FIELD:
		return "header field";
	case MILTER_REPLY_ADD_RECIPIENT:
	case MILTER_REPLY_ADD_RECIPIENT_ESMTP:
	case MILTER_REPLY_REMOVE_RECIPIENT:
		return "recipient";
	case MILTER_REPLY_CHANGE_SENDER:
		return "sender";
	case MILTER_REPLY_QUARANTINE:
		return "quarantine reason";
	case MILTER_REPLY_REPLACE_BODY:
		return "body";
	default:
		return NULL;
	}
}

static void edit_take(struct milter_session *s, enum milter_reply code, struct keel_cursor *c)
{
	int ret = s->edits ? 0 : milter_draft_copy(&s->edited, s->draft);

	if (!ret)
		ret = ++s->edits > MILTER_EDITS_MAX ? -E2BIG : edit_apply(s, code, c);
	if (ret == -EINVAL)
		milter_session_fail(s, "invalid %s in reply '%c'", edit_name(code), code);
	else if (ret)
		milter_session_fail(s, ret == -E2BIG ? "too many or too large changes" : "out of memory");
}

/* The new body gets the repairs that a client's message gets. */
static void body_take(struct milter_session *s, const uint8_t *at, const uint8_t *end)
{
	while (at < end) {
		const struct smtp_piece piece = smtp_repair_next(&s->lines, &at, end, false);

		keel_buffer_append(&s->body, piece.data, piece.len);
		if (piece.len)
			s->line_open = piece.data[piece.len - 1] != '\n';
	}
	if (s->body.failed)
		milter_session_fail(s, "out of memory");
}

/* ---- packets ---- */

static bool reply_is_allowed(const struct milter_session *s, enum milter_reply code)
{
	if (s->stage == MILTER_STAGE_NEGOTIATE)
		return code == MILTER_REPLY_NEGOTIATE;
	switch (code) {
	case MILTER_REPLY_ACCEPT:
	case MILTER_REPLY_CONTINUE:
	case MILTER_REPLY_DISCARD:
	case MILTER_REPLY_PROGRESS:
	case MILTER_REPLY_REJECT:
	case MILTER_REPLY_TEMPFAIL:
	case MILTER_REPLY_SHUTDOWN:
	case MILTER_REPLY_CONNECTION_FAILURE:
	case MILTER_REPLY_CODE:
		return true;
	case MILTER_REPLY_SKIP:
		return s->stage != MILTER_STAGE_END;
	default:
		return s->stage == MILTER_STAGE_END && edit_name(code);
	}
}

/* The most data that a reply may have. Strictness makes it unlikely that garbage passes for a verdict. */
static uint32_t reply_data_max(enum milter_reply code)
{
	if (code == MILTER_REPLY_REPLACE_BODY)
		return UINT32_MAX;
	if (code == MILTER_REPLY_NEGOTIATE || code == MILTER_REPLY_CODE)
		return MILTER_CHUNK_MAX;
	return edit_name(code) ? MILTER_HEADER_MAX : 0;
}

static void head_take(struct milter_session *s)
{
	const uint8_t code = s->head[4];
	struct keel_cursor c;
	uint32_t len;

	keel_cursor_init(&c, s->head, sizeof(s->head));
	len = keel_cursor_be32(&c);
	s->left = len - 1;
	keel_buffer_clear(&s->data);
	if (len && reply_is_allowed(s, code) && s->left <= reply_data_max(code))
		s->replaced |= code == MILTER_REPLY_REPLACE_BODY;
	else if (s->stage == MILTER_STAGE_NEGOTIATE)
		milter_session_fail(s, "the answer is not in the milter protocol");
	else
		milter_session_fail(s, "unexpected reply 0x%02x of %u bytes to %s", code, len,
				    milter_stage_name(s->stage));
}

static void reply_take(struct milter_session *s, enum milter_reply code)
{
	const char *text = keel_buffer_text(&s->data);
	struct keel_cursor c;

	if (!text || s->data.failed) {
		milter_session_fail(s, "out of memory");
		return;
	}
	keel_cursor_init(&c, text, s->data.len);
	switch (code) {
	case MILTER_REPLY_NEGOTIATE:
		negotiation_take(s, &c);
		break;
	case MILTER_REPLY_CONTINUE:
	case MILTER_REPLY_SKIP:
		dialogue_continue(s, code == MILTER_REPLY_SKIP);
		break;
	case MILTER_REPLY_ACCEPT:
		verdict_accept(s);
		break;
	case MILTER_REPLY_DISCARD:
		verdict_set(s, MILTER_VERDICT_DISCARD);
		break;
	case MILTER_REPLY_REJECT:
		verdict_set(s, MILTER_VERDICT_REJECT);
		break;
	case MILTER_REPLY_TEMPFAIL:
	case MILTER_REPLY_SHUTDOWN:
	case MILTER_REPLY_CONNECTION_FAILURE:
		verdict_set(s, MILTER_VERDICT_TEMPFAIL);
		break;
	case MILTER_REPLY_CODE:
		reply_code_take(s, text);
		break;
	case MILTER_REPLY_PROGRESS:
	case MILTER_REPLY_REPLACE_BODY:
		break;
	default:
		edit_take(s, code, &c);
	}
}

void milter_reply_read(struct milter_session *s, const uint8_t **at, const uint8_t *end)
{
	if (s->head_len < sizeof(s->head)) {
		s->head[s->head_len++] = *(*at)++;
		if (s->head_len < sizeof(s->head))
			return;
		head_take(s);
	} else {
		const size_t n = (size_t)(end - *at) < s->left ? (size_t)(end - *at) : s->left;

		/* A new body may come as one packet of any size, so it is passed on as it arrives. */
		if (s->head[4] == MILTER_REPLY_REPLACE_BODY)
			body_take(s, *at, *at + n);
		else
			keel_buffer_append(&s->data, *at, n);
		*at += n;
		s->left -= (uint32_t)n;
	}
	if (s->left || !s->awaiting)
		return;
	s->head_len = 0;
	reply_take(s, s->head[4]);
}
