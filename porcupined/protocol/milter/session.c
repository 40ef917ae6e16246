// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/milter/session.h"

#include <stdio.h>

#define FIELD_NAME_MAX 998 /* RFC 5322 2.1.1; a filter sees a longer name cut */

/* The option that omits a stage's command, and the one that omits its reply. */
#define OPTIONS(stage) MILTER_OPTION_NO_##stage, MILTER_OPTION_QUIET_##stage

static const struct {
	const char *name;
	enum milter_command command;
	uint32_t omitted, quiet;
	bool repeats;
} stages[MILTER_STAGE_DONE + 1] = {
	[MILTER_STAGE_NEGOTIATE] = { "negotiation", MILTER_COMMAND_NEGOTIATE, 0, 0, false },
	[MILTER_STAGE_CONNECT] = { "connect", MILTER_COMMAND_CONNECT, OPTIONS(CONNECT), false },
	[MILTER_STAGE_HELO] = { "HELO", MILTER_COMMAND_HELO, OPTIONS(HELO), false },
	[MILTER_STAGE_MAIL] = { "MAIL", MILTER_COMMAND_MAIL, OPTIONS(MAIL), false },
	[MILTER_STAGE_RCPT] = { "RCPT", MILTER_COMMAND_RCPT, OPTIONS(RCPT), true },
	[MILTER_STAGE_DATA] = { "DATA", MILTER_COMMAND_DATA, OPTIONS(DATA), false },
	[MILTER_STAGE_FIELD] = { "header", MILTER_COMMAND_FIELD, OPTIONS(FIELD), true },
	[MILTER_STAGE_HEADER_END] = { "end of header", MILTER_COMMAND_HEADER_END, OPTIONS(HEADER_END), false },
	[MILTER_STAGE_BODY] = { "body", MILTER_COMMAND_BODY, OPTIONS(BODY), true },
	[MILTER_STAGE_END] = { "end of message", MILTER_COMMAND_END, 0, 0, false },
	[MILTER_STAGE_QUIT] = { "quit", MILTER_COMMAND_QUIT, 0, 0, false },
	[MILTER_STAGE_DONE] = { "quit", MILTER_COMMAND_QUIT, 0, 0, false },
};

const char *milter_stage_name(enum milter_stage stage)
{
	return stages[stage].name;
}

const char *milter_verdict_name(enum milter_verdict verdict)
{
	static const char *const names[] = {
#define X(name, word) word,
		MILTER_VERDICTS(X)
#undef X
	};

	return names[verdict];
}

void milter_session_init(struct milter_session *s, const struct milter_client *client, struct milter_draft *draft)
{
	*s = (struct milter_session){ .verdict = MILTER_VERDICT_FAILURE, .client = client, .draft = draft };
}

void milter_session_exit(struct milter_session *s)
{
	milter_draft_free(&s->edited);
	keel_buffer_free(&s->body);
	keel_buffer_free(&s->strays);
	keel_buffer_free(&s->data);
}

void milter_session_fail(struct milter_session *s, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(s->text, sizeof(s->text), format, arguments);
	va_end(arguments);
	s->verdict = MILTER_VERDICT_FAILURE;
	s->stage = MILTER_STAGE_DONE;
	s->awaiting = false;
}

/* A filter gets lines that are no field at the beginning of the body: it must see all that a reader might show. */
static void strays_collect(struct milter_session *s)
{
	struct message_field field;

	for (size_t i = 0; i < milter_header_count(&s->draft->header); i++)
		if (milter_header_get(&s->draft->header, i, &field) == MILTER_ORIGIN_STRAY)
			keel_buffer_append(&s->strays, field.lines.at, field.lines.len);
}

void milter_session_next_stage(struct milter_session *s)
{
	s->stage++;
	s->position = 0;
	if (s->stage == MILTER_STAGE_BODY)
		strays_collect(s);
}

/* ---- packets ---- */

static size_t packet_begin(struct keel_buffer *out, enum milter_command command)
{
	keel_buffer_be32(out, 0);
	keel_buffer_putc(out, (uint8_t)command);
	return out->len;
}

static void packet_end(struct keel_buffer *out, size_t data)
{
	const uint32_t len = htobe32((uint32_t)(out->len - data + 1));

	if (!out->failed)
		memcpy(out->data + data - 5, &len, sizeof(len));
}

static void string_append(struct keel_buffer *out, const char *text)
{
	keel_buffer_append(out, text, strlen(text) + 1);
}

static void path_append(struct keel_buffer *out, const char *address)
{
	keel_buffer_printf(out, "<%s>%c", address, 0);
}

static void macro_append(struct keel_buffer *out, const char *name, const char *value)
{
	if (!value)
		return;
	string_append(out, name);
	string_append(out, value);
}

static const char *recipient_current(const struct milter_session *s)
{
	size_t n;

	return milter_draft_text(s->draft, milter_draft_recipients(s->draft, &n)[s->position].address);
}

/* Sends all macros that the node knows, whichever the filter has asked for, and also for an omitted command. */
static void macros_send(const struct milter_session *s, struct keel_buffer *out)
{
	const struct milter_client *client = s->client;
	const size_t data = packet_begin(out, MILTER_COMMAND_MACROS);

	keel_buffer_putc(out, (uint8_t)stages[s->stage].command);
	switch (s->stage) {
	case MILTER_STAGE_CONNECT:
		macro_append(out, "j", client->host);
		macro_append(out, "v", "Porcupine");
		macro_append(out, "{daemon_name}", client->daemon);
		macro_append(out, "{client_addr}", client->address);
		macro_append(out, "{client_name}", client->name ?: "unknown");
		keel_buffer_printf(out, "_%c%s [%s]%c", 0, client->name ?: "unknown", client->address, 0);
		break;
	case MILTER_STAGE_HELO:
		macro_append(out, "{tls_version}", client->tls_version);
		macro_append(out, "{cipher}", client->cipher);
		break;
	case MILTER_STAGE_MAIL:
		macro_append(out, "i", client->id);
		macro_append(out, "{auth_authen}", client->login);
		macro_append(out, "{auth_type}", client->mechanism);
		macro_append(out, "{mail_addr}", milter_draft_text(s->draft, s->draft->sender));
		break;
	case MILTER_STAGE_RCPT:
		macro_append(out, "{rcpt_addr}", recipient_current(s));
		break;
	default:
		macro_append(out, "i", client->id);
	}
	packet_end(out, data);
}

/* As libmilter documents a value: folded with LF, and without the last line end. It is cut to fit a packet. */
static void field_append(const struct milter_session *s, struct keel_buffer *out)
{
	const size_t limit = out->len + MILTER_CHUNK_MAX - 1;
	struct message_field field;
	const uint8_t *at, *end;

	milter_header_get(&s->draft->header, s->position, &field);
	keel_buffer_append(out, field.name.at, field.name.len < FIELD_NAME_MAX ? field.name.len : FIELD_NAME_MAX);
	keel_buffer_putc(out, '\0');
	at = field.value.at;
	end = at + field.value.len;
	at += at < end && *at == ' ' && !(s->options & MILTER_OPTION_LEADING_SPACE);
	for (; at < end && out->len < limit; at++)
		if (*at != '\r')
			keel_buffer_putc(out, *at ?: ' ');
	keel_buffer_putc(out, '\0');
}

static void connect_append(const struct milter_client *client, struct keel_buffer *out)
{
	if (client->name)
		string_append(out, client->name);
	else
		keel_buffer_printf(out, "[%s]%c", client->address, 0);
	keel_buffer_putc(out, strchr(client->address, ':') ? '6' : '4');
	keel_buffer_be16(out, 0);
	string_append(out, client->address);
}

static void arguments_append(struct milter_session *s, struct keel_buffer *out)
{
	size_t n;

	switch (s->stage) {
	case MILTER_STAGE_NEGOTIATE:
		keel_buffer_be32(out, MILTER_VERSION);
		keel_buffer_be32(out, MILTER_ACTIONS);
		keel_buffer_be32(out, MILTER_OPTIONS);
		break;
	case MILTER_STAGE_CONNECT:
		connect_append(s->client, out);
		break;
	case MILTER_STAGE_HELO:
		string_append(out, s->client->helo);
		break;
	case MILTER_STAGE_MAIL:
		path_append(out, milter_draft_text(s->draft, s->draft->sender));
		if (s->client->utf8)
			string_append(out, "SMTPUTF8");
		break;
	case MILTER_STAGE_RCPT:
		path_append(out, recipient_current(s));
		s->position++;
		break;
	case MILTER_STAGE_FIELD:
		field_append(s, out);
		s->position++;
		break;
	case MILTER_STAGE_BODY:
		n = s->strays.len - s->position < MILTER_CHUNK_MAX ? s->strays.len - s->position : MILTER_CHUNK_MAX;
		keel_buffer_append(out, s->strays.data + s->position, n);
		s->position += n;
		break;
	default:
		break;
	}
}

/* ---- the dialogue ---- */

/* Moves to the next recipient or field that the filter sees. Returns false if the stage has none left. */
static bool stage_has_item(struct milter_session *s)
{
	const struct milter_recipient *rows;
	struct message_field field;
	size_t n;

	if (s->stage == MILTER_STAGE_RCPT) {
		rows = milter_draft_recipients(s->draft, &n);
		while (s->position < n && rows[s->position].removed)
			s->position++;
		return s->position < n;
	}
	if (s->stage != MILTER_STAGE_FIELD)
		return true;
	for (; s->position < milter_header_count(&s->draft->header); s->position++) {
		const enum milter_origin origin = milter_header_get(&s->draft->header, s->position, &field);

		if (origin == MILTER_ORIGIN_SENDER || origin == MILTER_ORIGIN_FILTER)
			return true;
	}
	return false;
}

static bool stage_has_macros(const struct milter_session *s, bool omitted)
{
	return s->stage == MILTER_STAGE_CONNECT || s->stage == MILTER_STAGE_MAIL || s->stage == MILTER_STAGE_END ||
	       (s->stage == MILTER_STAGE_HELO && s->client->tls_version) || (s->stage == MILTER_STAGE_RCPT && !omitted);
}

/* Returns false if the caller has to supply the body. */
static bool command_send(struct milter_session *s, struct keel_buffer *out)
{
	const bool omitted = s->options & stages[s->stage].omitted || !stage_has_item(s);
	size_t data;

	if (stage_has_macros(s, omitted))
		macros_send(s, out);
	if (omitted) {
		milter_session_next_stage(s);
		return true;
	}
	if (s->stage == MILTER_STAGE_BODY && s->position == s->strays.len)
		return false;
	data = packet_begin(out, stages[s->stage].command);
	arguments_append(s, out);
	packet_end(out, data);
	s->awaiting = s->stage != MILTER_STAGE_QUIT && !(s->options & stages[s->stage].quiet);
	if (!s->awaiting && !stages[s->stage].repeats)
		milter_session_next_stage(s);
	return true;
}

void milter_session_body(struct milter_session *s, const void *data, size_t n, struct keel_buffer *out)
{
	size_t start;

	if (!n) {
		milter_session_next_stage(s);
		return;
	}
	start = packet_begin(out, MILTER_COMMAND_BODY);
	keel_buffer_append(out, data, n);
	packet_end(out, start);
	s->awaiting = !(s->options & MILTER_OPTION_QUIET_BODY);
}

enum milter_event milter_session_step(struct milter_session *s, const uint8_t **at, const uint8_t *end,
				      struct keel_buffer *out)
{
	while (s->stage != MILTER_STAGE_DONE) {
		if (s->stage != MILTER_STAGE_QUIT && (out->failed || s->strays.failed))
			milter_session_fail(s, "out of memory");
		else if (s->awaiting && *at == end)
			return MILTER_EVENT_INPUT;
		else if (s->awaiting)
			milter_reply_read(s, at, end);
		else if (!command_send(s, out))
			return MILTER_EVENT_BODY;
	}
	return MILTER_EVENT_END;
}
