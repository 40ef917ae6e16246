// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A rule is "NAME: TARGET, ..." or "NAME TARGET, ...", and goes on in lines that begin with white space. The file is
 * taken apart in place.
 */
#include "tools/porcupinectl/alias_file.h"

#include <errno.h>
#include <stdarg.h>
#include <strings.h>

#include "tools/lib/keel/cleanup.h"

#define BLANKS " \t\f"
#define INCLUDE ":include:"
#define INCLUDE_DEPTH_MAX 8
#define INCLUDES_MAX 10000

struct parser {
	alias_file_read_fn read;
	const void *arg; /* of read */
	struct keel_buffer *error;
	unsigned depth, includes;
	const char *path; /* of the included file that is being read, or NULL */
	size_t line, included_line;
};

__attribute__((format(printf, 2, 3))) static int parser_fail(const struct parser *p, const char *format, ...)
{
	va_list ap;

	if (p->line)
		keel_buffer_printf(p->error, "line %zu: ", p->line);
	if (p->path)
		keel_buffer_printf(p->error, "%s, line %zu: ", p->path, p->included_line);
	va_start(ap, format);
	keel_buffer_vprintf(p->error, format, ap);
	va_end(ap);
	return -EINVAL;
}

/* Leaves a C string in text. */
static int parser_load(const struct parser *p, const char *path, struct keel_buffer *text)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };

	if (p->read(path, p->arg, text, &cause))
		return parser_fail(p, "%s", keel_buffer_text(&cause));
	return keel_buffer_putc(text, '\0');
}

/* Returns the first octet of stops that is outside quotes, or the end. */
static char *text_find(char *text, const char *stops)
{
	for (bool quoted = false; *text && (quoted || !strchr(stops, *text)); text++) {
		if (quoted && *text == '\\' && text[1])
			text++;
		else if (*text == '"')
			quoted = !quoted;
	}
	return text;
}

/* Ends the text at a stop, and returns it; moves *text behind the stop, or to NULL at the end. */
static char *text_split(char **text, const char *stops)
{
	char *start = *text, *end = text_find(start, stops);

	*text = *end ? end + 1 : NULL;
	*end = '\0';
	return start;
}

static char *text_trim(char *text)
{
	size_t len;

	text += strspn(text, BLANKS);
	for (len = strlen(text); len && strchr(BLANKS, text[len - 1]);)
		text[--len] = '\0';
	return text;
}

static char *text_unquote(char *text)
{
	const size_t len = strlen(text);

	if (len < 2 || *text != '"' || strchr(text + 1, '"') != text + len - 1)
		return text;
	text[len - 1] = '\0';
	return text + 1;
}

/* Removes a comment from '#' on, at the start of a word, and blanks those in parentheses. */
static void line_uncomment(char *line)
{
	char *at = line;

	while (*(at = text_find(at, "#("))) {
		char *close = *at == '(' ? strchr(at, ')') : NULL;

		if (close)
			memset(at, ' ', (size_t)(close - at) + 1);
		else if (*at == '#' && (at == line || strchr(BLANKS ",", at[-1])))
			*at = '\0';
		else
			at++;
	}
}

static int value_set(const struct parser *p, const char *text, json_t **out)
{
	*out = json_string(text);
	return *out ? 0 : parser_fail(p, "the text is not UTF-8");
}

static int targets_parse(struct parser *p, char *text, json_t *targets);

// NOLINTNEXTLINE(misc-no-recursion): bounded by INCLUDE_DEPTH_MAX
static int include_parse(struct parser *p, const char *path, json_t *targets)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const struct parser outer = *p;
	int ret;

	if (p->depth == INCLUDE_DEPTH_MAX || ++p->includes > INCLUDES_MAX)
		return parser_fail(p, "%s: too many included files; does one include itself?", path);
	ret = parser_load(p, path, &text);
	p->depth++;
	p->path = path;
	p->included_line = 0;
	for (char *rest = (char *)text.data; !ret && rest;) {
		char *line = strsep(&rest, "\n");

		p->included_line++;
		line_uncomment(line);
		ret = targets_parse(p, line, targets);
	}
	p->depth--;
	p->path = outer.path;
	p->included_line = outer.included_line;
	return ret;
}

static int target_add(const struct parser *p, char *text, json_t *targets)
{
	json_t *value;
	int ret;

	text = text_unquote(text);
	if (*text == '|' || (*text == '/' && strcmp(text, "/dev/null") != 0))
		return parser_fail(p, "%s: delivery to a %s is not supported", text, *text == '|' ? "command" : "file");
	/* A backslash asks for the user rather than the alias of that name, as an alias that names itself does here. */
	ret = value_set(p, text + (*text == '\\'), &value);
	return ret ? ret : json_array_append_new(targets, value) ? -ENOMEM : 0;
}

// NOLINTNEXTLINE(misc-no-recursion): see include_parse()
static int targets_parse(struct parser *p, char *text, json_t *targets)
{
	int ret = 0;

	while (!ret && text) {
		char *item = text_trim(text_split(&text, ",")), *open = text_find(item, "<");

		if (!strncasecmp(item + (*item == '"'), INCLUDE, strlen(INCLUDE))) {
			ret = include_parse(p, text_trim(text_unquote(item) + strlen(INCLUDE)), targets);
			continue;
		}
		if (*open && *item != '|') {
			char *close = text_find(open, ">");

			if (strcmp(close, ">") != 0)
				return parser_fail(p, "%s is not one address: separate targets with commas", item);
			*close = '\0';
			item = open + 1;
		}
		while (!ret && item) {
			char *word = text_split(&item, BLANKS);

			ret = *word ? target_add(p, word, targets) : 0;
		}
	}
	return ret;
}

/* Appends a rule for the line, which has no white space around it. */
static int rule_begin(struct parser *p, char *line, json_t *rules)
{
	char *end = text_find(line, BLANKS ":"), *rest = end + strspn(end, BLANKS);
	const bool colon = *rest == ':';
	json_t *name, *rule;
	bool domain;
	int ret;

	rest += colon;
	*end = '\0';
	if (!*line || *line == '/')
		return parser_fail(p, *line ? "regular expressions are not supported" : "the name is missing");
	/* A virtual table lists its domains as "DOMAIN anything". */
	domain = !colon && *rest && strchr(line, '.') && !strchr(line, '@') && !strchr(rest, '@');
	ret = value_set(p, text_unquote(line), &name);
	if (ret)
		return ret;
	rule = json_pack("{s:I, s:o, s:[]}", "line", (json_int_t)p->line, domain ? "domain" : "address", name,
			 "targets");
	if (json_array_append_new(rules, rule))
		return -ENOMEM;
	return domain ? 0 : targets_parse(p, rest, json_object_get(rule, "targets"));
}

static int rule_end(struct parser *p, const json_t *rule)
{
	const char *address = json_string_value(json_object_get(rule, "address"));

	if (!address || json_array_size(json_object_get(rule, "targets")))
		return 0;
	p->line = (size_t)json_integer_value(json_object_get(rule, "line"));
	return parser_fail(p, "%s has no target", address);
}

int alias_file_parse(const char *path, alias_file_read_fn read, const void *arg, json_t *rules,
		     struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct parser p = { .read = read, .arg = arg, .error = error };
	size_t margin = 0; /* of the current rule: a file may be indented as a whole */
	const json_t *rule = NULL;
	int ret = parser_load(&p, path, &text);

	for (char *rest = (char *)text.data; !ret && rest;) {
		char *line = strsep(&rest, "\n");
		const size_t indent = strspn(line, BLANKS);

		p.line++;
		line_uncomment(line);
		line = text_trim(line);
		if (!*line)
			continue;
		if (rule && indent > margin) {
			ret = json_object_get(rule, "domain")
				      ? parser_fail(&p, "an indented line continues the line before it")
				      : targets_parse(&p, line, json_object_get(rule, "targets"));
			continue;
		}
		margin = indent;
		ret = rule_end(&p, rule);
		if (!ret)
			ret = rule_begin(&p, line, rules);
		rule = json_array_get(rules, json_array_size(rules) - 1);
	}
	return ret ? ret : rule_end(&p, rule);
}
