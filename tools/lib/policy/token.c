// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/policy/token.h"

#include <string.h>

void policy_lexer_init(struct policy_lexer *lexer, const char *text, size_t len)
{
	static const char bom[] = { '\xef', '\xbb', '\xbf' };

	if (len >= sizeof(bom) && !memcmp(text, bom, sizeof(bom))) {
		text += sizeof(bom);
		len -= sizeof(bom);
	}
	keel_cursor_init(&lexer->in, text, len);
	lexer->place = (struct policy_place){ 1, 1 };
}

/* The octet `ahead` places on; 0 behind the end, and there is no NUL in a policy. */
static uint8_t peek(const struct policy_lexer *lexer, size_t ahead)
{
	return keel_cursor_left(&lexer->in) > ahead ? lexer->in.at[ahead] : 0;
}

static void step(struct policy_lexer *lexer)
{
	const uint8_t c = keel_cursor_u8(&lexer->in);

	if (c == '\n' || (c == '\r' && peek(lexer, 0) != '\n')) {
		lexer->place.line++;
		lexer->place.column = 1;
	} else {
		lexer->place.column++;
	}
}

static bool in_word(const struct policy_lexer *lexer)
{
	const uint8_t c = peek(lexer, 0);

	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '.' ||
	       (c == '-' && peek(lexer, 1) != '>');
}

static void skip_blank(struct policy_lexer *lexer)
{
	for (;;) {
		const uint8_t c = peek(lexer, 0);

		if (c == '#')
			while (keel_cursor_left(&lexer->in) && peek(lexer, 0) != '\n' && peek(lexer, 0) != '\r')
				step(lexer);
		else if (c == ' ' || c == '\t' || c == '\n' || c == '\r')
			step(lexer);
		else
			return;
	}
}

static void bad(struct policy_token *token, const char *why)
{
	token->kind = POLICY_BAD;
	token->text = why;
	token->len = strlen(why);
}

static void take_string(struct policy_lexer *lexer, struct policy_token *token)
{
	const struct policy_lexer start = *lexer;

	step(lexer);
	token->kind = POLICY_STRING;
	token->text = (const char *)lexer->in.at;
	for (;;) {
		const uint8_t c = peek(lexer, 0);

		if (c == '"')
			break;
		if (c == '\\')
			step(lexer);
		if (peek(lexer, 0) < ' ' || peek(lexer, 0) == 0x7f) {
			*lexer = start;
			bad(token, "unterminated string, or a control character in a string");
			return;
		}
		step(lexer);
	}
	token->len = (size_t)((const char *)lexer->in.at - token->text);
	step(lexer);
}

/* An editor may not show the byte that is in the way. */
static const char *lexer_describe_stray(const struct policy_lexer *lexer)
{
	const uint8_t c = peek(lexer, 0), next = peek(lexer, 1);

	if ((c == 0xff && next == 0xfe) || (c == 0xfe && next == 0xff))
		return "the text is UTF-16; save it as UTF-8";
	if (c == 0xc2 && next == 0xa0)
		return "a no-break space; replace it with a plain one";
	if (c >= 0x80)
		return "a character outside ASCII, which must stand between plain double quotes";
	return c < ' ' || c == 0x7f ? "a control character" : "an unexpected character";
}

void policy_lexer_next(struct policy_lexer *lexer, struct policy_token *token)
{
	uint8_t c;

	skip_blank(lexer);
	c = peek(lexer, 0);
	*token = (struct policy_token){ .kind = POLICY_SYMBOL,
					.place = lexer->place,
					.text = (const char *)lexer->in.at };
	if (!keel_cursor_left(&lexer->in)) {
		token->kind = POLICY_END;
	} else if (c == '"') {
		take_string(lexer, token);
	} else if (in_word(lexer)) {
		token->kind = POLICY_WORD;
		while (in_word(lexer))
			step(lexer);
		token->len = (size_t)((const char *)lexer->in.at - token->text);
	} else if ((c == '!' && peek(lexer, 1) == '=') || (c == '-' && peek(lexer, 1) == '>')) {
		token->symbol = c == '!' ? '!' : '>';
		token->len = 2;
		step(lexer);
		step(lexer);
	} else if (c && strchr("=|,:;*{}", c)) {
		token->symbol = (char)c;
		token->len = 1;
		step(lexer);
	} else {
		bad(token, lexer_describe_stray(lexer));
	}
}
