// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * POSIX extended regular expressions on bytes, with the GNU escapes, translated for PCRE2. The translation writes every
 * literal as a hexadecimal escape, so a script cannot reach PCRE2's own syntax.
 */
#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "porcupined/filter/sieve/argument.h"
#include "porcupined/filter/sieve/script.h"
#include "tools/lib/keel/cleanup.h"

#define PATTERN_MAX 16384 /* bytes */
#define REPEAT_MAX 1000
#define HEAP_MAX 2048 /* KiB for backtracking */
#define CALLOUT_STEPS 2
#define NO_ATOM SIZE_MAX

struct sieve_regex {
	pcre2_code *code;
	unsigned steps; /* of a callout: one item can fail after its minimum count without moving the position */
};

struct translator {
	const uint8_t *at, *end;
	struct keel_buffer out;
	size_t atom; /* where the item that a repetition applies to begins in out */
	bool repeated;
	size_t open[SIEVE_NESTING_MAX];
	unsigned depth, groups, minimum;
};

static void literal_append(struct translator *t, uint8_t c)
{
	if (sieve_is_alnum(c))
		keel_buffer_putc(&t->out, c);
	else
		keel_buffer_printf(&t->out, "\\x%02x", c);
}

static bool translator_accept(struct translator *t, const char *text)
{
	const size_t n = strlen(text);

	if ((size_t)(t->end - t->at) < n || memcmp(t->at, text, n) != 0)
		return false;
	t->at += n;
	return true;
}

/* Reads one character of a bracket expression: itself, [.c.] or [=c=]. Returns it or -1. */
static int member_read(struct translator *t)
{
	const char *close = translator_accept(t, "[.") ? ".]" : translator_accept(t, "[=") ? "=]" : "";
	const int c = t->at < t->end ? *t->at++ : -1;

	return translator_accept(t, close) ? c : -1;
}

static bool class_translate(struct translator *t)
{
	static const char *const names[] = { "alnum:]", "alpha:]", "blank:]", "cntrl:]", "digit:]", "graph:]",
					     "lower:]", "print:]", "punct:]", "space:]", "upper:]", "xdigit:]" };

	for (size_t i = 0; i < KEEL_COUNT(names); i++) {
		if (translator_accept(t, names[i])) {
			keel_buffer_printf(&t->out, "[:%s", names[i]);
			return true;
		}
	}
	return false;
}

static const char *bracket_translate(struct translator *t)
{
	keel_buffer_puts(&t->out, translator_accept(t, "^") ? "[^" : "[");
	do {
		int low, high;

		if (t->at == t->end)
			return "[ lacks its ]";
		if (translator_accept(t, "[:")) {
			if (!class_translate(t))
				return "unknown character class";
			continue;
		}
		low = high = member_read(t);
		if (t->end - t->at > 1 && t->at[1] != ']' && translator_accept(t, "-"))
			high = member_read(t);
		if (low < 0 || high < low)
			return "invalid range or collating element in [ ]";
		keel_buffer_printf(&t->out, "\\x%02x-\\x%02x", low, high);
	} while (!translator_accept(t, "]"));
	keel_buffer_putc(&t->out, ']');
	return NULL;
}

static const char *escape_translate(struct translator *t)
{
	static const char anchors[] = "bB<>`'";
	static const char *const translations[] = { "\\b", "\\B", "\\b(?=\\w)", "\\b(?<=\\w)", "\\A", "\\z" };
	uint8_t c;

	if (t->at == t->end)
		return "it ends in a backslash";
	c = *t->at++;
	if (c >= '1' && c <= '9')
		return "back-references are not supported";
	if (sieve_is_among(c, anchors)) {
		keel_buffer_puts(&t->out, translations[strchr(anchors, c) - anchors]);
		t->atom = NO_ATOM;
	} else if (sieve_is_among(c, "wWsS")) {
		keel_buffer_printf(&t->out, "\\%c", c);
	} else {
		literal_append(t, c);
	}
	return NULL;
}

static int count_read(struct translator *t, int missing)
{
	int count = 0;

	if (t->at == t->end || !sieve_is_digit(*t->at))
		return missing;
	for (; t->at < t->end && sieve_is_digit(*t->at); t->at++)
		count = count > REPEAT_MAX ? count : count * 10 + *t->at - '0';
	return count;
}

static const char *interval_translate(struct translator *t)
{
	const uint8_t *start = t->at;
	const int low = count_read(t, 0), high = translator_accept(t, ",") ? count_read(t, -1) : low;

	if (t->at == start || !translator_accept(t, "}") || (high >= 0 && high < low))
		return "invalid count in { }; write \\\\{ for a brace";
	if (low > REPEAT_MAX || high > REPEAT_MAX)
		return "a count exceeds 1000";
	if ((unsigned)low > t->minimum)
		t->minimum = (unsigned)low;
	if (high < 0)
		keel_buffer_printf(&t->out, "{%d,}", low);
	else
		keel_buffer_printf(&t->out, "{%d,%d}", low, high);
	return NULL;
}

static const char *repetition_translate(struct translator *t, uint8_t c)
{
	if (t->atom == NO_ATOM)
		return "*, +, ? or { follows nothing that can be repeated";
	/* To PCRE2, "a+?" is lazy and "a*+" possessive; POSIX repeats the repetition. */
	if (t->repeated && !keel_buffer_puts(&t->out, "(?:)")) {
		uint8_t *atom = t->out.data + t->atom;

		memmove(atom + 3, atom, t->out.len - 4 - t->atom);
		atom[0] = '(';
		atom[1] = '?';
		atom[2] = ':';
	}
	t->repeated = true;
	if (c == '{')
		return interval_translate(t);
	keel_buffer_putc(&t->out, c);
	return NULL;
}

static const char *item_translate(struct translator *t)
{
	const uint8_t c = *t->at++;

	if (sieve_is_among(c, "*+?{"))
		return repetition_translate(t, c);
	t->repeated = false;
	t->atom = sieve_is_among(c, "(|^$") ? NO_ATOM : t->out.len;
	if (c == '[')
		return bracket_translate(t);
	if (c == '\\')
		return escape_translate(t);
	if (c == '(') {
		if (t->depth == SIEVE_NESTING_MAX)
			return "parentheses are nested more than 32 deep";
		t->open[t->depth++] = t->out.len;
		keel_buffer_puts(&t->out, ++t->groups < SIEVE_CAPTURES ? "(" : "(?:");
	} else if (c == ')' && t->depth) {
		t->atom = t->open[--t->depth];
		keel_buffer_putc(&t->out, c);
	} else if (sieve_is_among(c, ".|^$")) {
		keel_buffer_putc(&t->out, c);
	} else {
		literal_append(t, c);
	}
	return NULL;
}

static void *memory_alloc(size_t size, void *task)
{
	return sieve_alloc(task, size);
}

static void memory_free(void *memory, void *task)
{
}

static pcre2_code *code_compile(struct sieve_task *task, struct message_text pattern, bool caseless, int *error)
{
	const uint32_t options = PCRE2_AUTO_CALLOUT | PCRE2_DOTALL | PCRE2_DOLLAR_ENDONLY | PCRE2_NEVER_UTF;
	pcre2_general_context *memory = pcre2_general_context_create(memory_alloc, memory_free, task);
	pcre2_compile_context *context = memory ? pcre2_compile_context_create(memory) : NULL;
	size_t offset;

	if (!context)
		return NULL;
	return pcre2_compile(pattern.at, pattern.len, options | (caseless ? PCRE2_CASELESS : 0), error, &offset,
			     context);
}

const struct sieve_regex *sieve_regex_compile(struct sieve_task *task, struct message_text pattern, bool caseless)
{
	struct translator t = { pattern.at, pattern.at + pattern.len, .atom = NO_ATOM };
	const char *cause = pattern.len > PATTERN_MAX ? "it is too long; split it into a list" : NULL;
	struct sieve_regex *regex = sieve_alloc(task, sizeof(*regex));
	PCRE2_UCHAR message[128];
	int error = 0;

	while (!cause && t.at < t.end)
		cause = item_translate(&t);
	if (!cause && t.depth)
		cause = "( lacks its )";
	if (!cause && regex && sieve_status(task, t.out.failed) && sieve_charge(task, 200 + 20 * t.out.len)) {
		regex->steps = CALLOUT_STEPS + t.minimum / SIEVE_SCAN_BYTES;
		regex->code = code_compile(task, sieve_text_of(&t.out), caseless, &error);
		if (!regex->code)
			cause = pcre2_get_error_message(error, message, sizeof(message)) > 0 ? (char *)message : "";
	}
	keel_buffer_free(&t.out);
	if (cause)
		sieve_fail(task, "invalid regular expression \"%.*s\": %s", SIEVE_SHOWN(pattern), cause);
	return task->status ? NULL : regex;
}

struct meter {
	struct sieve_task *task;
	size_t position;
	unsigned steps;
};

/* PCRE2's match limit misses the bytes that one item scans, so each item pays for the distance moved. */
static int callout_charge(pcre2_callout_block *block, void *arg)
{
	struct meter *meter = arg;
	const size_t to = block->current_position, from = meter->position;

	meter->position = to;
	if (sieve_charge(meter->task, meter->steps + (to > from ? to - from : from - to) / SIEVE_SCAN_BYTES))
		return 0;
	return PCRE2_ERROR_CALLOUT;
}

bool sieve_regex_match(struct sieve_task *task, const struct sieve_regex *regex, struct message_text value,
		       struct message_text *captures)
{
	/* The code's own allocator belongs to the compilation, so the match must not inherit it. */
	pcre2_match_context *context = pcre2_match_context_create(NULL);
	pcre2_match_data *data = pcre2_match_data_create(SIEVE_CAPTURES, NULL);
	struct meter meter = { task, 0, regex->steps };
	int n = PCRE2_ERROR_NOMEMORY;

	if (context && data && sieve_charge(task, 20 + value.len / SIEVE_SCAN_BYTES)) {
		pcre2_set_callout(context, callout_charge, &meter);
		pcre2_set_heap_limit(context, HEAP_MAX);
		n = pcre2_match(regex->code, value.at, value.len, 0, 0, data, context);
	}
	for (int i = 0; captures && i < n; i++) {
		const size_t *span = pcre2_get_ovector_pointer(data) + 2 * (size_t)i;

		if (span[0] != PCRE2_UNSET)
			captures[i] = sieve_text_slice(value, span[0], span[1]);
	}
	pcre2_match_data_free(data);
	pcre2_match_context_free(context);
	if (n == PCRE2_ERROR_NOMEMORY)
		sieve_status(task, -ENOMEM);
	else if (n < 0 && n != PCRE2_ERROR_NOMATCH)
		sieve_fail(task, "the regular expression backtracks too much on this message");
	return n > 0;
}
