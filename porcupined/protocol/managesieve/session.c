// SPDX-License-Identifier: GPL-2.0-or-later
/* A session's life cycle, and the lexer of its input (RFC 5804 4). */
#include "porcupined/protocol/managesieve/session.h"

#include "tools/lib/keel/credential.h"

#define LITERAL_DROPPED_MAX (64u << 20) /* a longer one is not worth waiting for */

struct managesieve_session *managesieve_session_new(const struct managesieve_config *config)
{
	struct keel_buffer memory = { 0 };
	struct managesieve_session *s;

	if (keel_buffer_reserve(&memory, sizeof(*s)))
		return NULL;
	s = (struct managesieve_session *)(void *)memory.data;
	*s = (struct managesieve_session){ .self = memory, .config = config };
	return s;
}

static void line_forget(struct managesieve_session *s)
{
	for (unsigned i = 0; i < MANAGESIEVE_WORDS_MAX; i++)
		keel_buffer_wipe(&s->line.words[i].text);
	keel_buffer_wipe(&s->plain);
	s->line = (struct managesieve_line){ 0 };
}

void managesieve_session_free(struct managesieve_session **s)
{
	struct keel_buffer memory;

	if (!*s)
		return;
	line_forget(*s);
	keel_buffer_free(&(*s)->owner);
	memory = (*s)->self;
	keel_buffer_free(&memory);
	*s = NULL;
}

static size_t line_limit(const struct managesieve_session *s)
{
	return managesieve_line_has_token(s) ? KEEL_SASL_LINE_MAX : MANAGESIEVE_LINE_MAX;
}

/* Returns NULL for a word whose octets are not kept. */
static struct managesieve_word *word_current(struct managesieve_line *line)
{
	return line->n <= MANAGESIEVE_WORDS_MAX && !line->words[line->n - 1].dropped ? &line->words[line->n - 1] : NULL;
}

static void word_begin(struct managesieve_session *s, enum managesieve_lexer lexer)
{
	struct managesieve_line *line = &s->line;
	struct managesieve_word *word;

	line->lexer = lexer;
	line->literal = 0;
	line->n++;
	word = word_current(line);
	line->bad |= !word;
	if (!word)
		return;
	word->string = lexer != MANAGESIEVE_LEX_ATOM;
	/* Memory that grows would leave parts of a password behind. */
	if (word->string && !s->owner.len)
		keel_buffer_reserve(&word->text, line_limit(s));
}

static void word_append(struct managesieve_line *line, const uint8_t *data, size_t n)
{
	struct managesieve_word *word = word_current(line);

	if (word)
		keel_buffer_append(&word->text, data, n);
}

static void literal_begin(struct managesieve_session *s, struct keel_buffer *out)
{
	struct managesieve_line *line = &s->line;
	struct managesieve_word *word = word_current(line);

	line->lexer = line->literal ? MANAGESIEVE_LEX_LITERAL : MANAGESIEVE_LEX_SPACE;
	if (line->literal > (s->owner.len ? LITERAL_DROPPED_MAX : line_limit(s) - line->octets))
		managesieve_reply(s, MANAGESIEVE_REASON_TOO_LONG, NULL, out);
	else if (!s->owner.len)
		line->octets += line->literal;
	else if (word)
		word->dropped = line->literal > s->config->script_max;
}

static void literal_read(struct managesieve_line *line, const uint8_t **at, const uint8_t *end)
{
	const size_t n = (size_t)(end - *at) < line->literal ? (size_t)(end - *at) : line->literal;

	word_append(line, *at, n);
	*at += n;
	line->literal -= n;
	if (!line->literal)
		line->lexer = MANAGESIEVE_LEX_SPACE;
}

/* "{N}" is taken like "{N+}": the protocol has no continuation request. */
static void length_read(struct managesieve_line *line, uint8_t octet)
{
	if (octet >= '0' && octet <= '9') {
		if (line->literal <= LITERAL_DROPPED_MAX)
			line->literal = line->literal * 10 + (octet - '0');
	} else if (octet == '}') {
		line->lexer = MANAGESIEVE_LEX_LENGTH_END;
	} else if (octet != '+') {
		line->bad = true;
		line->lexer = MANAGESIEVE_LEX_SPACE;
	}
}

/* Takes an octet other than LF, outside a literal. */
static void octet_read(struct managesieve_session *s, uint8_t octet)
{
	struct managesieve_line *line = &s->line;
	const bool space = octet == ' ' || octet == '\r';

	switch (line->lexer) {
	case MANAGESIEVE_LEX_SPACE:
	case MANAGESIEVE_LEX_ATOM:
		if (space) {
			line->lexer = MANAGESIEVE_LEX_SPACE;
		} else if (octet == '"' || octet == '{') {
			word_begin(s, octet == '"' ? MANAGESIEVE_LEX_QUOTED : MANAGESIEVE_LEX_LENGTH);
		} else {
			if (line->lexer == MANAGESIEVE_LEX_SPACE)
				word_begin(s, MANAGESIEVE_LEX_ATOM);
			word_append(line, &octet, 1);
		}
		break;
	case MANAGESIEVE_LEX_QUOTED:
		line->bad |= !octet || octet == '\r';
		if (octet == '"' || octet == '\\')
			line->lexer = octet == '"' ? MANAGESIEVE_LEX_SPACE : MANAGESIEVE_LEX_ESCAPE;
		else
			word_append(line, &octet, 1);
		break;
	case MANAGESIEVE_LEX_ESCAPE:
		line->bad |= octet != '"' && octet != '\\';
		word_append(line, &octet, 1);
		line->lexer = MANAGESIEVE_LEX_QUOTED;
		break;
	case MANAGESIEVE_LEX_LENGTH:
		length_read(line, octet);
		break;
	default:
		if (!space) {
			line->bad = true;
			line->lexer = MANAGESIEVE_LEX_SPACE;
		}
	}
}

static void line_read(struct managesieve_session *s, const uint8_t **at, const uint8_t *end, struct keel_buffer *out)
{
	struct managesieve_line *line = &s->line;
	uint8_t octet;

	if (line->lexer == MANAGESIEVE_LEX_LITERAL) {
		literal_read(line, at, end);
		return;
	}
	octet = *(*at)++;
	if (++line->octets > MANAGESIEVE_LINE_MAX && line->octets > line_limit(s)) {
		managesieve_reply(s, MANAGESIEVE_REASON_TOO_LONG, NULL, out);
	} else if (octet != '\n') {
		octet_read(s, octet);
	} else if (line->lexer == MANAGESIEVE_LEX_LENGTH_END) {
		literal_begin(s, out);
	} else {
		line->bad |= line->lexer != MANAGESIEVE_LEX_SPACE && line->lexer != MANAGESIEVE_LEX_ATOM;
		managesieve_line_run(s, out);
		if (s->mode != MANAGESIEVE_MODE_REQUEST)
			line_forget(s);
	}
}

enum managesieve_event managesieve_session_step(struct managesieve_session *s, const uint8_t **at, const uint8_t *end,
						struct keel_buffer *out)
{
	if (s->mode == MANAGESIEVE_MODE_REQUEST)
		return MANAGESIEVE_EVENT_WAIT;
	while (!out->failed && (s->mode == MANAGESIEVE_MODE_COMMAND || s->mode == MANAGESIEVE_MODE_RESPONSE)) {
		if (*at == end)
			return MANAGESIEVE_EVENT_INPUT;
		if (out->len >= MANAGESIEVE_OUTPUT)
			return MANAGESIEVE_EVENT_OUTPUT;
		line_read(s, at, end, out);
	}
	if (out->failed)
		s->mode = MANAGESIEVE_MODE_CLOSE;
	if (s->mode == MANAGESIEVE_MODE_REQUEST)
		return MANAGESIEVE_EVENT_REQUEST;
	/* Octets behind STARTTLS came in the clear, perhaps from an attacker. */
	*at = end;
	return s->mode == MANAGESIEVE_MODE_TLS ? MANAGESIEVE_EVENT_TLS : MANAGESIEVE_EVENT_CLOSE;
}

void managesieve_session_greet(struct managesieve_session *s, bool plaintext, enum managesieve_reason refuse,
			       struct keel_buffer *out)
{
	s->plaintext = plaintext;
	if (refuse != MANAGESIEVE_REASON_NONE)
		managesieve_session_expire(s, refuse, out);
	else
		managesieve_capabilities_append(s, out);
}

const struct managesieve_request *managesieve_session_request(const struct managesieve_session *s)
{
	return &s->request;
}

void managesieve_login_refuse(struct managesieve_session *s, enum managesieve_reason reason, struct keel_buffer *out)
{
	if (s->config->logins && s->logins >= s->config->logins)
		reason = MANAGESIEVE_REASON_TOO_MANY_LOGINS;
	managesieve_reply(s, reason, NULL, out);
}

static void login_answer(struct managesieve_session *s, enum managesieve_reason reason, const char *address,
			 struct keel_buffer *out)
{
	if (reason == MANAGESIEVE_REASON_NONE && keel_buffer_puts(&s->owner, address ? address : s->sasl.user))
		reason = MANAGESIEVE_REASON_NO_MEMORY;
	s->sasl = (struct keel_sasl){ .refused = reason == MANAGESIEVE_REASON_BAD_TOKEN };
	s->logins += reason == MANAGESIEVE_REASON_LOGIN_FAILED || s->sasl.refused;
	if (s->sasl.refused) {
		keel_buffer_printf(out, "\"%s\"\r\n", s->config->token_challenge);
		s->mode = MANAGESIEVE_MODE_RESPONSE;
	} else if (reason != MANAGESIEVE_REASON_NONE) {
		managesieve_login_refuse(s, reason, out);
	} else {
		managesieve_reply(s, reason, NULL, out);
	}
}

void managesieve_session_answer(struct managesieve_session *s, enum managesieve_reason reason, const char *text,
				struct keel_buffer *out)
{
	if (s->mode != MANAGESIEVE_MODE_REQUEST)
		return;
	s->mode = MANAGESIEVE_MODE_COMMAND;
	if (s->request.verb == MANAGESIEVE_LOGIN)
		login_answer(s, reason, text, out);
	else if (reason == MANAGESIEVE_REASON_NONE && text)
		managesieve_warning_append(out, text);
	else
		managesieve_reply(s, reason, text, out);
	line_forget(s);
}

void managesieve_session_secured(struct managesieve_session *s, struct keel_buffer *out)
{
	if (s->mode != MANAGESIEVE_MODE_TLS)
		return;
	s->mode = MANAGESIEVE_MODE_COMMAND;
	s->secure = true;
	managesieve_capabilities_append(s, out);
}

void managesieve_session_expire(struct managesieve_session *s, enum managesieve_reason reason, struct keel_buffer *out)
{
	if (s->mode != MANAGESIEVE_MODE_CLOSE)
		managesieve_reply(s, reason, NULL, s->mode == MANAGESIEVE_MODE_TLS ? NULL : out);
}
