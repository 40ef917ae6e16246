// SPDX-License-Identifier: GPL-2.0-or-later
/* The syntax of java.policy files, as "Default Policy Implementation and Policy File Syntax" of JDK 17 gives it. */
#include "jvm-broker/security/java_policy.h"

#include <ctype.h>
#include <errno.h>

#include "jvm-broker/security/pattern.h"
#include "tools/lib/keel/cleanup.h"

enum token_kind { TOKEN_END, TOKEN_WORD, TOKEN_STRING, TOKEN_SYMBOL, TOKEN_BAD };

struct parser {
	const char *at, *end;
	unsigned line;
	enum token_kind kind;
	const char *text; /* of a string without its quotes; for TOKEN_BAD, the cause */
	size_t len;
	unsigned token_line;
	const char *name;
	struct keel_arena *arena;
	struct keel_buffer *error;
};

static bool parser_sees(const struct parser *parser, const char *text)
{
	return (size_t)(parser->end - parser->at) >= strlen(text) && !memcmp(parser->at, text, strlen(text));
}

static bool parser_at_line_end(const struct parser *parser)
{
	return parser->at == parser->end || *parser->at == '\n' || *parser->at == '\r';
}

static void parser_step(struct parser *parser)
{
	parser->line += parser_at_line_end(parser) && !parser_sees(parser, "\r\n");
	parser->at++;
}

/* Returns false inside a comment that does not end. */
static bool parser_skip_blanks(struct parser *parser)
{
	for (;;) {
		parser->token_line = parser->line;
		if (parser_sees(parser, "//")) {
			while (!parser_at_line_end(parser))
				parser->at++;
		} else if (parser_sees(parser, "/*")) {
			for (parser->at += 2; !parser_sees(parser, "*/"); parser_step(parser))
				if (parser->at == parser->end)
					return false;
			parser->at += 2;
		} else if (parser_sees(parser, JAVA_BOM)) { /* also between files that were concatenated */
			parser->at += strlen(JAVA_BOM);
		} else if (parser->at < parser->end && *parser->at && (unsigned char)*parser->at <= ' ') {
			parser_step(parser);
		} else {
			return true;
		}
	}
}

static bool byte_is_in_word(char byte)
{
	return isalnum((unsigned char)byte) || (byte && strchr("._$", byte));
}

static void parser_reject(struct parser *parser, const char *cause)
{
	parser->kind = TOKEN_BAD;
	parser->text = cause;
}

static void parser_read_string(struct parser *parser)
{
	parser->kind = TOKEN_STRING;
	parser->text = ++parser->at;
	for (bool escaped = false; escaped || !parser_sees(parser, "\""); parser->at++) {
		if (parser_at_line_end(parser) || !*parser->at) {
			parser_reject(parser, "a string without its closing quote");
			return;
		}
		escaped = !escaped && *parser->at == '\\';
	}
	parser->len = (size_t)(parser->at++ - parser->text);
}

static void parser_next(struct parser *parser)
{
	const bool complete = parser_skip_blanks(parser);

	parser->text = parser->at;
	parser->len = 0;
	if (!complete) {
		parser_reject(parser, "a comment without its closing */");
	} else if (parser->at == parser->end) {
		parser->kind = TOKEN_END;
	} else if (*parser->at == '"') {
		parser_read_string(parser);
	} else if (byte_is_in_word(*parser->at)) {
		parser->kind = TOKEN_WORD;
		for (; parser->at < parser->end && byte_is_in_word(*parser->at); parser->at++)
			parser->len++;
	} else if (isgraph((unsigned char)*parser->at)) {
		parser->kind = TOKEN_SYMBOL;
		parser->len = 1;
		parser->at++;
	} else if (parser_sees(parser, "\xff\xfe") || parser_sees(parser, "\xfe\xff") || !*parser->at) {
		parser_reject(parser, "UTF-16 or a NUL byte; save the file as UTF-8");
	} else {
		parser_reject(parser, "a character outside ASCII, such as a curly quote or a no-break space");
	}
}

/* Consumes the keyword, in any case, or the symbol. */
static bool parser_accept(struct parser *parser, const char *text)
{
	const bool plain = parser->kind == TOKEN_WORD || parser->kind == TOKEN_SYMBOL;

	if (!plain || parser->len != strlen(text) || strncasecmp(parser->text, text, parser->len) != 0)
		return false;
	parser_next(parser);
	return true;
}

static int parser_fail(const struct parser *parser, const char *expected)
{
	keel_buffer_printf(parser->error, "%s:%u: expected %s, but found ", parser->name, parser->token_line, expected);
	if (parser->kind == TOKEN_END)
		keel_buffer_puts(parser->error, "the end of the file");
	else if (parser->kind == TOKEN_BAD)
		keel_buffer_puts(parser->error, parser->text);
	else if (parser->kind == TOKEN_STRING)
		keel_buffer_puts(parser->error, "a string");
	else
		keel_buffer_printf(parser->error, "'%.*s'", (int)(parser->len < 80 ? parser->len : 80), parser->text);
	return -EINVAL;
}

static int parser_expect(struct parser *parser, const char *symbol, const char *expected)
{
	return parser_accept(parser, symbol) ? 0 : parser_fail(parser, expected);
}

/* Consumes a token of this kind. An escape that stands for a control character gives \1, which no policy may have. */
static int parser_take(struct parser *parser, enum token_kind kind, const char *expected, const char **out)
{
	char *to;

	if (parser->kind != kind)
		return parser_fail(parser, expected);
	to = keel_arena_zeroed(parser->arena, parser->len + 1, 1);
	if (!to)
		return -ENOMEM;
	*out = to;
	for (const char *from = parser->text; from < parser->text + parser->len; from++) {
		const bool escaped = *from == '\\';

		from += escaped;
		*to++ = escaped && strchr("abfnrtv01234567", *from) ? '\1' : *from;
	}
	parser_next(parser);
	return 0;
}

static int permission_parse(struct parser *parser, struct java_permission *permission)
{
	const char *signer;
	int ret;

	*permission = (struct java_permission){ parser->token_line, "", "", "" };
	ret = parser_expect(parser, "permission", "'permission' or '}'");
	if (ret)
		return ret;
	ret = parser_take(parser, parser->kind == TOKEN_STRING ? TOKEN_STRING : TOKEN_WORD, "a class",
			  &permission->class);
	if (!ret && parser->kind == TOKEN_STRING)
		ret = parser_take(parser, TOKEN_STRING, "a name", &permission->name);
	if (!ret && parser_accept(parser, ",")) {
		if (parser->kind == TOKEN_STRING)
			ret = parser_take(parser, TOKEN_STRING, "actions", &permission->actions);
		parser_accept(parser, ",");
		/* It names the signer of the permission's class, and does not limit the code that gets it. */
		if (!ret && parser_accept(parser, "signedBy"))
			ret = parser_take(parser, TOKEN_STRING, "a quoted signer", &signer);
	}
	return ret ? ret : parser_expect(parser, ";", "';' after the permission");
}

static int grant_parse_clause(struct parser *parser, struct java_grant *grant)
{
	const char *ignored;

	if (!grant->code_base && parser_accept(parser, "codeBase"))
		return parser_take(parser, TOKEN_STRING, "a quoted URL", &grant->code_base);
	if (parser_accept(parser, "signedBy")) {
		grant->restriction = "signedBy";
		return parser_take(parser, TOKEN_STRING, "a quoted signer", &ignored);
	}
	if (!parser_accept(parser, "principal"))
		return parser_fail(parser, "'{', or one codeBase, signedBy or principal");
	grant->restriction = "principal";
	if (parser->kind == TOKEN_WORD)
		parser_next(parser);
	else
		parser_accept(parser, "*");
	return parser_accept(parser, "*") ? 0 : parser_take(parser, TOKEN_STRING, "a quoted principal", &ignored);
}

static int grant_parse(struct parser *parser, struct java_grant *grant)
{
	int ret;

	while (!parser_accept(parser, "{")) {
		ret = grant_parse_clause(parser, grant);
		if (ret)
			return ret;
		parser_accept(parser, ",");
	}
	for (struct java_permission **last = &grant->permissions; !parser_accept(parser, "}"); last = &(*last)->next) {
		*last = keel_arena_take(parser->arena, sizeof(**last));
		if (!*last)
			return -ENOMEM;
		ret = permission_parse(parser, *last);
		if (ret)
			return ret;
	}
	return parser_expect(parser, ";", "';' after the grant");
}

static int keystore_parse(struct parser *parser)
{
	const char *ignored;
	int ret;

	do
		ret = parser_take(parser, TOKEN_STRING, "a string", &ignored);
	while (!ret && parser_accept(parser, ","));
	return ret ? ret : parser_expect(parser, ";", "';' after the keystore");
}

/* Our own language begins with the word "policy", after comments that begin with '#'. */
static bool text_is_own_policy(const struct security_policy *source)
{
	struct parser parser = { source->text, source->text + source->len };

	for (parser_skip_blanks(&parser); parser_sees(&parser, "#"); parser_skip_blanks(&parser))
		while (!parser_at_line_end(&parser))
			parser.at++;
	parser_next(&parser);
	return parser_accept(&parser, "policy");
}

int java_policy_parse(const struct security_policy *source, struct keel_arena *arena, struct java_grant **out,
		      struct keel_buffer *error)
{
	struct parser parser = { source->text,  source->text + source->len, 1, .name = source->name, .arena = arena,
				 .error = error };
	int ret = 0;

	*out = NULL;
	if (text_is_own_policy(source)) {
		keel_buffer_printf(
			error,
			"%s is already in the language of dvm-policy(5), not a java.policy file; use it as it is",
			source->name);
		return -EINVAL;
	}
	parser_next(&parser);
	while (!ret && parser.kind != TOKEN_END) {
		const unsigned line = parser.token_line;

		if (parser_accept(&parser, "keystore") || parser_accept(&parser, "keystorePasswordURL")) {
			ret = keystore_parse(&parser);
		} else if (parser_accept(&parser, "grant")) {
			*out = keel_arena_zeroed(arena, 1, sizeof(**out));
			if (!*out)
				return -ENOMEM;
			(*out)->line = line;
			ret = grant_parse(&parser, *out);
			out = &(*out)->next;
		} else {
			ret = parser_expect(&parser, ";", "'grant' or 'keystore'");
		}
	}
	return ret;
}

bool security_is_java_policy(const char *text, size_t len)
{
	struct parser parser = { text, text + len };

	parser_next(&parser);
	if (parser.kind == TOKEN_END)
		return memchr(text, '/', len) != NULL;
	return parser_accept(&parser, "grant") || parser_accept(&parser, "keystore") ||
	       parser_accept(&parser, "keystorePasswordURL");
}
