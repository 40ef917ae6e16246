// SPDX-License-Identifier: GPL-2.0-or-later
/* The grammar of a script (RFC 5228 8.2), checked against the signatures of language.h. */
#include <stdlib.h>

#include "porcupined/filter/sieve/script.h"
#include "tools/lib/keel/text.h"
#include "tools/lib/keel/utf8.h"

#define COMPILED_MAX (16u << 20) /* bytes; only regular expressions with nested counts come near it */
#define COMPILE_STEPS_MAX (UINT64_C(5) * SIEVE_STEPS_MAX) /* likewise */

#define FIRST(id, name) name
#define X(id, name) " " name
const char sieve_extensions[] = SIEVE_EXTENSIONS(FIRST, X);
#undef X
#define X(id, name) name,
const char *const sieve_extension_names[] = { "", SIEVE_EXTENSIONS(X, X) };
#undef X
#define X(id, name, extension, arguments, tags) { name, SIEVE_EXTENSION_##extension, arguments, tags },
const struct sieve_signature sieve_tags[] = { SIEVE_TAGS(X) }, sieve_words[] = { SIEVE_WORDS(X) };
#undef X

static bool token_refuse(struct sieve_compiler *c, const char *owner, const char *expected)
{
	const char *found = c->token == SIEVE_TOKEN_END      ? "the end of the script"
			    : c->token == SIEVE_TOKEN_STRING ? "a string"
			    : c->token == SIEVE_TOKEN_NUMBER ? "a number"
							     : NULL;

	if (c->token == SIEVE_TOKEN_END)
		c->task.line = c->previous_line;
	if (found)
		return sieve_fail(&c->task, "%s: expected %s, found %s", owner, expected, found);
	return sieve_fail(&c->task, "%s: expected %s, found \"%s%.*s\"", owner, expected,
			  c->token == SIEVE_TOKEN_TAG ? ":" : "", SIEVE_SHOWN(c->text));
}

static bool token_accept(struct sieve_compiler *c, int token)
{
	if (c->token != token)
		return false;
	sieve_token_next(c);
	return true;
}

/* Editors turn a rule off with "if false". Its errors are only warnings, since no run reaches it. */
static void unreachable_excuse(struct sieve_compiler *c)
{
	if (!c->unreachable || c->task.status != -EINVAL || c->task.limited)
		return;
	c->task.status = 0;
	if (!*c->task.warning->text)
		sieve_error_set(c->task.warning, c->task.error->line, "in a rule that never runs: %s",
				c->task.error->text);
}

static bool extension_check(struct sieve_compiler *c, const char *prefix, const struct sieve_signature *signature)
{
	if (sieve_compiler_has(c, signature->extension))
		return true;
	sieve_fail(&c->task, "%s%s needs require \"%s\" at the start of the script", prefix, signature->name,
		   sieve_extension_names[signature->extension]);
	unreachable_excuse(c);
	return !c->task.status;
}

/* Returns whether a test has that result for every message. */
static bool test_is_always(const struct sieve_node *node, bool result)
{
	bool one_decides;

	if (!node)
		return false;
	if (node->word == SIEVE_WORD_NOT)
		return test_is_always(node->tests, !result);
	if (node->word != SIEVE_WORD_ALLOF && node->word != SIEVE_WORD_ANYOF)
		return node->word == (result ? SIEVE_WORD_TRUE : SIEVE_WORD_FALSE);
	one_decides = result == (node->word == SIEVE_WORD_ANYOF);
	for (node = node->tests; node; node = node->next)
		if (test_is_always(node, result) == one_decides)
			return one_decides;
	return !one_decides;
}

static struct sieve_string *string_parse(struct sieve_compiler *c, const char *owner)
{
	struct sieve_string *string;

	if (c->token != SIEVE_TOKEN_STRING) {
		token_refuse(c, owner, "a string");
		return NULL;
	}
	string = sieve_string_compile(c);
	sieve_token_next(c);
	return string;
}

static void argument_parse(struct sieve_compiler *c, const char *owner, char kind, struct sieve_string **strings,
			   uint64_t *number)
{
	if (kind == 'N') {
		*number = c->number;
		if (!token_accept(c, SIEVE_TOKEN_NUMBER))
			token_refuse(c, owner, "a number");
	} else if (kind == 'L' && token_accept(c, '[')) {
		while ((*strings = string_parse(c, owner)) && token_accept(c, ','))
			strings = &(*strings)->next;
		if (!token_accept(c, ']'))
			token_refuse(c, owner, "\",\" or \"]\"");
	} else {
		*strings = string_parse(c, owner);
	}
}

static bool tag_parse(struct sieve_compiler *c, struct sieve_node *node)
{
	const struct sieve_signature *word = &sieve_words[node->word], *tag;
	struct sieve_option *option;
	enum sieve_tag id = 0;

	while (id < SIEVE_TAG_END && !(word->tags >> id & 1 && message_text_is(c->text, sieve_tags[id].name)))
		id++;
	if (id == SIEVE_TAG_END)
		return sieve_fail(&c->task, "%s has no tag :%.*s", word->name, SIEVE_SHOWN(c->text));
	tag = &sieve_tags[id];
	if (node->tags >> id & 1)
		return sieve_fail(&c->task, "%s: :%s is given twice", word->name, tag->name);
	if (node->tags & tag->tags)
		return sieve_fail(&c->task, "%s: :%s and :%s exclude each other", word->name,
				  sieve_tags[__builtin_ctzll(node->tags & tag->tags)].name, tag->name);
	if (!extension_check(c, ":", tag))
		return false;
	node->tags |= UINT64_C(1) << id;
	sieve_token_next(c);
	if (!*tag->arguments)
		return true;
	option = sieve_alloc(&c->task, sizeof(*option));
	if (!option)
		return false;
	*option = (struct sieve_option){ node->options, id };
	node->options = option;
	argument_parse(c, tag->name, *tag->arguments, &option->strings, &option->number);
	return true;
}

static void arguments_parse(struct sieve_compiler *c, struct sieve_node *node)
{
	const struct sieve_signature *word = &sieve_words[node->word];
	const bool optional = *word->arguments == '?';
	const char *kinds = word->arguments + optional;

	while (c->token == SIEVE_TOKEN_TAG && tag_parse(c, node))
		;
	for (unsigned i = 0; kinds[i]; i++) {
		if (kinds[i] == '?')
			break;
		if (kinds[i + 1] == '?' && c->token != '[' && c->token != SIEVE_TOKEN_STRING) {
			node->keys = NULL;
			break;
		}
		if (optional && i == 0 && c->token == '[' && kinds[0] == 'S')
			continue;
		if (optional && i == 1 && c->token != '[' && c->token != SIEVE_TOKEN_STRING) {
			node->arguments[1] = node->arguments[0];
			node->arguments[0] = NULL;
		} else {
			argument_parse(c, word->name, kinds[i], &node->arguments[i], &node->number);
		}
		node->keys = node->arguments[i];
	}
	if (c->token == SIEVE_TOKEN_TAG)
		sieve_fail(&c->task, "%s: :%.*s must precede the other arguments", word->name, SIEVE_SHOWN(c->text));
}

/* Parses the name and the arguments of a command or test. Returns NULL after a failure. */
static struct sieve_node *node_parse(struct sieve_compiler *c, bool test)
{
	const char *kind = test ? "test" : "command";
	struct sieve_node *node;
	enum sieve_word word = 0;
	unsigned line;

	while (word < SIEVE_WORD_END && !message_text_is(c->text, sieve_words[word].name))
		word++;
	if (word == SIEVE_WORD_END)
		sieve_fail(&c->task, "unknown %s \"%.*s\"", kind, SIEVE_SHOWN(c->text));
	else if ((word >= SIEVE_WORD_ADDRESS) != test)
		sieve_fail(&c->task, "%s is not a %s", sieve_words[word].name, kind);
	else
		extension_check(c, "", &sieve_words[word]);
	node = c->task.status ? NULL : sieve_alloc(&c->task, sizeof(*node));
	if (!node)
		return NULL;
	node->word = word;
	node->line = c->task.line;
	sieve_token_next(c);
	arguments_parse(c, node);
	line = c->task.line;
	if (!c->task.status) {
		sieve_node_check(c, node);
		unreachable_excuse(c);
	}
	c->task.line = line;
	return c->task.status ? NULL : node;
}

static struct sieve_node *test_parse(struct sieve_compiler *c, const char *owner, unsigned depth)
{
	const bool unreachable = c->unreachable;
	struct sieve_node *node, **tail;

	if (c->token != SIEVE_TOKEN_IDENTIFIER)
		token_refuse(c, owner, "a test");
	if (depth > SIEVE_NESTING_MAX)
		sieve_fail(&c->task, "tests are nested more than %d deep", SIEVE_NESTING_MAX);
	node = c->task.status ? NULL : node_parse(c, true);
	if (!node)
		return NULL;
	owner = sieve_words[node->word].name;
	if (node->word == SIEVE_WORD_NOT)
		node->tests = test_parse(c, owner, depth + 1);
	if (node->word != SIEVE_WORD_ALLOF && node->word != SIEVE_WORD_ANYOF)
		return node;
	if (!token_accept(c, '('))
		token_refuse(c, owner, "\"(\"");
	for (tail = &node->tests; (*tail = test_parse(c, owner, depth + 1)) && token_accept(c, ',');) {
		c->unreachable |= test_is_always(*tail, node->word == SIEVE_WORD_ANYOF);
		tail = &(*tail)->next;
	}
	c->unreachable = unreachable;
	if (!token_accept(c, ')'))
		token_refuse(c, owner, "\",\" or \")\"");
	return node;
}

static struct sieve_node *commands_parse(struct sieve_compiler *c, unsigned depth);

/* With preempted, an earlier branch is always taken. */
static void branch_parse(struct sieve_compiler *c, struct sieve_node *node, unsigned depth, bool preempted)
{
	const char *name = sieve_words[node->word].name;
	const bool unreachable = c->unreachable;

	c->unreachable |= preempted;
	if (node->word != SIEVE_WORD_ELSE)
		node->tests = test_parse(c, name, 1);
	c->unreachable |= test_is_always(node->tests, false);
	if (depth == SIEVE_NESTING_MAX)
		sieve_fail(&c->task, "blocks are nested more than %d deep", SIEVE_NESTING_MAX);
	if (!token_accept(c, '{'))
		token_refuse(c, name, "\"{\"");
	node->block = commands_parse(c, depth + 1);
	c->unreachable = unreachable;
	if (c->token == SIEVE_TOKEN_END) {
		c->task.line = node->line;
		sieve_fail(&c->task, "the block of this %s lacks its closing \"}\"", name);
	} else if (!token_accept(c, '}')) {
		token_refuse(c, name, "a command or \"}\"");
	}
}

static struct sieve_node *commands_parse(struct sieve_compiler *c, unsigned depth)
{
	enum sieve_word previous = depth ? SIEVE_WORD_END : SIEVE_WORD_REQUIRE;
	struct sieve_node *first = NULL, **tail = &first, *node;
	bool preempted = false;

	while (!c->task.status && c->token == SIEVE_TOKEN_IDENTIFIER && (node = node_parse(c, false))) {
		const bool alternative = node->word == SIEVE_WORD_ELSIF || node->word == SIEVE_WORD_ELSE;
		const unsigned line = c->task.line;

		c->task.line = node->line;
		if (node->word == SIEVE_WORD_REQUIRE && previous != SIEVE_WORD_REQUIRE)
			sieve_fail(&c->task, "require must precede all other commands");
		if (alternative && previous != SIEVE_WORD_IF && previous != SIEVE_WORD_ELSIF)
			sieve_fail(&c->task, "%s must follow if or elsif", sieve_words[node->word].name);
		c->task.line = line;
		if (alternative || node->word == SIEVE_WORD_IF) {
			preempted &= alternative;
			branch_parse(c, node, depth, preempted);
			preempted |= test_is_always(node->tests, true);
		} else if (!token_accept(c, ';')) {
			c->task.line = c->previous_line;
			token_refuse(c, sieve_words[node->word].name, "\";\"");
		}
		previous = node->word;
		if (node->word != SIEVE_WORD_REQUIRE) {
			*tail = node;
			tail = &node->next;
		}
	}
	return first;
}

bool sieve_source_load(struct sieve_compiler *c, struct keel_buffer *text, const void *source, size_t n)
{
	const uint8_t *start = source, *wrong;

	if (n > SIEVE_SCRIPT_MAX)
		return sieve_fail(&c->task, "the script has %zu bytes; the limit is %u", n, SIEVE_SCRIPT_MAX);
	wrong = n ? u8_check(start, n) : NULL;
	if (wrong) {
		c->task.line = keel_text_line(start, (size_t)(wrong - start));
		return sieve_fail(&c->task, "the text is not UTF-8: save the script as UTF-8");
	}
	wrong = n ? memchr(start, 0, n) : NULL;
	if (wrong) {
		c->task.line = keel_text_line(start, (size_t)(wrong - start));
		return sieve_fail(&c->task, "the script contains a NUL byte: save it as plain text in UTF-8");
	}
	if (!sieve_status(&c->task, keel_buffer_append(text, source, n)) ||
	    !sieve_status(&c->task, keel_text_normalize(text, NULL, NULL)))
		return false;
	c->at = text->data;
	c->end = c->at + text->len;
	return true;
}

int sieve_compile(const void *source, size_t n, struct sieve_error *error, struct sieve_script **out)
{
	struct sieve_error warning = { 0 };
	struct sieve_compiler c = {
		.task = { .memory_max = COMPILED_MAX,
			  .steps_max = COMPILE_STEPS_MAX,
			  .compiling = true,
			  .line = 1,
			  .error = error,
			  .warning = &warning },
		.script.variables = SIEVE_FLAGS_VARIABLE + 1,
		.line = 1,
		.extensions = 1u << SIEVE_EXTENSION_BASE,
	};
	struct sieve_script *script = sieve_alloc(&c.task, sizeof(*script));
	struct keel_buffer text = { 0 };

	if (script && sieve_source_load(&c, &text, source, n)) {
		sieve_token_next(&c);
		c.script.commands = commands_parse(&c, 0);
		if (c.token != SIEVE_TOKEN_END)
			token_refuse(&c, "script", "a command");
	}
	keel_buffer_free(&text);
	keel_buffer_free(&c.buffer);
	if (!script || c.task.status) {
		keel_arena_free(&c.task.arena);
		return c.task.status;
	}
	*script = c.script;
	script->arena = c.task.arena;
	*out = script;
	*error = warning;
	return 0;
}

void sieve_script_free(struct sieve_script **script)
{
	struct keel_arena arena;

	if (!*script)
		return;
	arena = (*script)->arena;
	keel_arena_free(&arena);
	*script = NULL;
}

size_t sieve_script_memory(const struct sieve_script *script)
{
	return script->arena.held;
}

unsigned sieve_script_needs(const struct sieve_script *script)
{
	return script->needs;
}
