// SPDX-License-Identifier: GPL-2.0-or-later
/* Compiles POSIX extended regular expressions on bytes, with the GNU escapes. Jumps are relative, so code can move. */
#include "porcupined/filter/sieve/regex.h"

#include "tools/lib/keel/cleanup.h"

#define PATTERN_MAX 16384            /* bytes */
#define PROGRAM_MAX 65536            /* instructions */
#define JOINED_MAX (PROGRAM_MAX / 2) /* likewise; the first key comes on top */
#define NARROW_SET_MAX 16            /* bytes */
#define REPEAT_MAX 32767             /* as in glibc */
#define UNBOUNDED (-1)

#define BEFORE(side) \
	(REGEX_CONTEXT(side, REGEX_EDGE) | REGEX_CONTEXT(side, REGEX_WORD) | REGEX_CONTEXT(side, REGEX_OTHER))
#define AFTER(side) \
	(REGEX_CONTEXT(REGEX_EDGE, side) | REGEX_CONTEXT(REGEX_WORD, side) | REGEX_CONTEXT(REGEX_OTHER, side))
#define WORD_START (AFTER(REGEX_WORD) & ~BEFORE(REGEX_WORD))
#define WORD_END (BEFORE(REGEX_WORD) & ~AFTER(REGEX_WORD))

struct parser {
	struct sieve_task *task;
	const uint8_t *at, *end;
	bool caseless;
	struct keel_buffer program, sets;
	unsigned groups;
	unsigned closed; /* a bit for each group up to the ninth that has ended */
	bool references;
	const char *cause; /* of the first error */
	bool limited;      /* that error is a limit's */
};

static void parser_fail(struct parser *p, const char *cause)
{
	if (!p->cause)
		p->cause = cause;
}

static void parser_limit(struct parser *p, const char *cause)
{
	p->limited |= !p->cause;
	parser_fail(p, cause);
}

static bool parser_is_sound(struct parser *p)
{
	return !p->cause && sieve_status(p->task, p->program.failed) && sieve_status(p->task, p->sets.failed);
}

static bool parser_accept(struct parser *p, const char *text)
{
	const size_t n = strlen(text);

	if ((size_t)(p->end - p->at) < n || memcmp(p->at, text, n) != 0)
		return false;
	p->at += n;
	return true;
}

static int32_t program_length(const struct parser *p)
{
	return (int32_t)(p->program.len / sizeof(struct regex_instruction));
}

static struct regex_instruction *program_at(const struct parser *p, int32_t i)
{
	return (struct regex_instruction *)(void *)p->program.data + i;
}

static void program_append(struct parser *p, const struct regex_instruction *code, int32_t n)
{
	if (program_length(p) + n > PROGRAM_MAX)
		parser_limit(p, "it is too large; lower its counts");
	if (!p->cause && sieve_charge(p->task, (uint64_t)n))
		keel_buffer_append(&p->program, code, (size_t)n * sizeof(*code));
}

static void program_emit(struct parser *p, enum regex_op op, int32_t argument)
{
	program_append(p, &(struct regex_instruction){ .op = op, .argument = argument }, 1);
}

static void set_add(struct regex_set *set, unsigned low, unsigned high)
{
	for (unsigned c = low; c <= high; c++)
		set->bits[c >> 3] |= (uint8_t)(1u << (c & 7));
}

/* ranges has pairs of a first and a last byte. */
static void set_add_ranges(struct regex_set *set, const char *ranges)
{
	for (; *ranges; ranges += 2)
		set_add(set, (uint8_t)ranges[0], (uint8_t)ranges[1]);
}

static void set_emit(struct parser *p, struct regex_set set, bool negated)
{
	const size_t n = p->sets.len / sizeof(set);

	for (unsigned c = 'a'; p->caseless && c <= 'z'; c++) {
		const unsigned upper = sieve_upper((uint8_t)c);

		if (regex_set_has(&set, c) || regex_set_has(&set, upper)) {
			set_add(&set, c, c);
			set_add(&set, upper, upper);
		}
	}
	for (size_t i = 0; negated && i < sizeof(set.bits); i++)
		set.bits[i] = (uint8_t)~set.bits[i];
	sieve_charge(p->task, 256); /* for classes_compute() */
	keel_buffer_append(&p->sets, &set, sizeof(set));
	program_emit(p, REGEX_SET, (int32_t)n);
}

static void literal_emit(struct parser *p, uint8_t c)
{
	struct regex_instruction instruction = { REGEX_BYTE, c, c };

	if (p->caseless)
		instruction = (struct regex_instruction){ REGEX_BYTE, sieve_upper(c), sieve_lower(c) };
	program_append(p, &instruction, 1);
}

/* Reads one character of a bracket expression: itself, [.c.] or [=c=]. Returns it or -1. */
static int member_parse(struct parser *p)
{
	const char *close = "";
	int c;

	if (parser_accept(p, "[."))
		close = ".]";
	else if (parser_accept(p, "[="))
		close = "=]";
	if (p->at == p->end)
		return -1;
	c = *p->at++;
	return parser_accept(p, close) ? c : -1;
}

static void class_parse(struct parser *p, struct regex_set *set)
{
	static const struct {
		const char *name, *ranges;
	} classes[] = {
		{ "alnum:]", "09AZaz" },   { "alpha:]", "AZaz" },   { "blank:]", "\t\t  " },  { "digit:]", "09" },
		{ "graph:]", "!~" },       { "lower:]", "az" },     { "print:]", " ~" },      { "upper:]", "AZ" },
		{ "punct:]", "!/:@[`{~" }, { "space:]", "\t\r  " }, { "xdigit:]", "09AFaf" },
	};

	if (parser_accept(p, "cntrl:]")) {
		set_add(set, 0, 0x1f);
		set_add(set, 0x7f, 0x7f);
		return;
	}
	for (size_t i = 0; i < KEEL_COUNT(classes); i++) {
		if (parser_accept(p, classes[i].name)) {
			set_add_ranges(set, classes[i].ranges);
			return;
		}
	}
	parser_fail(p, "unknown character class");
}

static void bracket_parse(struct parser *p)
{
	const bool negated = parser_accept(p, "^");
	struct regex_set set = { 0 };

	do {
		int low, high;

		if (p->at == p->end) {
			parser_fail(p, "[ lacks its ]");
			return;
		}
		if (parser_accept(p, "[:")) {
			class_parse(p, &set);
			continue;
		}
		low = high = member_parse(p);
		if (p->end - p->at > 1 && p->at[1] != ']' && parser_accept(p, "-"))
			high = member_parse(p);
		/* Without regard to case, glibc reads [a-Z] as [A-Z]. */
		if (p->caseless && high >= 0 && high < low) {
			low = sieve_upper((uint8_t)low);
			high = sieve_upper((uint8_t)high);
		}
		if (low < 0 || high < low) {
			parser_fail(p, "invalid range or collating element in [ ]");
			return;
		}
		set_add(&set, (unsigned)low, (unsigned)high);
	} while (!parser_accept(p, "]"));
	set_emit(p, set, negated);
}

/* Returns whether the item can be repeated. */
static bool escape_parse(struct parser *p)
{
	static const char anchors[] = "bB<>`'";
	static const int32_t contexts[] = { WORD_START | WORD_END, ~(WORD_START | WORD_END), WORD_START, WORD_END,
					    BEFORE(REGEX_EDGE),    AFTER(REGEX_EDGE) };
	struct regex_set set = { 0 };
	uint8_t c;

	if (p->at == p->end) {
		parser_fail(p, "it ends in a backslash");
		return false;
	}
	c = *p->at++;
	if (sieve_is_among(c, anchors)) {
		program_emit(p, REGEX_ASSERT, contexts[strchr(anchors, c) - anchors]);
		return false;
	}
	if (c >= '1' && c <= '9') {
		if (!(p->closed >> (c - '0') & 1))
			parser_fail(p, "a back-reference needs an earlier group of its number");
		program_emit(p, REGEX_REFERENCE, c - '0');
		p->references = true;
	} else if (sieve_is_among(c, "wWsS")) {
		set_add_ranges(&set, sieve_lower(c) == 'w' ? "09AZaz__" : "\t\r  ");
		set_emit(p, set, c != sieve_lower(c));
	} else {
		literal_emit(p, c);
	}
	return true;
}

static int count_parse(struct parser *p, int missing)
{
	int count = 0;

	if (p->at == p->end || !sieve_is_digit(*p->at))
		return missing;
	for (; p->at < p->end && sieve_is_digit(*p->at); p->at++)
		count = count > REPEAT_MAX ? count : count * 10 + *p->at - '0';
	return count;
}

static void interval_parse(struct parser *p, int *low, int *high)
{
	const uint8_t *start = p->at;

	*low = *high = count_parse(p, 0);
	if (parser_accept(p, ","))
		*high = count_parse(p, UNBOUNDED);
	if (p->at == start || !parser_accept(p, "}") || (*high != UNBOUNDED && *high < *low))
		parser_fail(p, "invalid count in { }; write \\\\{ for a brace");
	if (*low > REPEAT_MAX || *high > REPEAT_MAX)
		parser_fail(p, "a count exceeds 32767");
}

/* Replaces the code from start on with its repetition. */
static void repetition_parse(struct parser *p, int32_t start)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer copy = { 0 };
	const int32_t n = program_length(p) - start;
	const uint8_t c = *p->at++;
	int low = c == '+', high = c == '?' ? 1 : UNBOUNDED;
	const struct regex_instruction *item;

	if (c == '{')
		interval_parse(p, &low, &high);
	if (!parser_is_sound(p) || !n)
		return;
	if (!sieve_status(p->task, keel_buffer_append(&copy, program_at(p, start), (size_t)n * sizeof(*item))))
		return;
	item = (const void *)copy.data;
	p->program.len -= copy.len;
	for (int i = 0; i < low && parser_is_sound(p); i++)
		program_append(p, item, n);
	for (int left = high - low; left > 0 && parser_is_sound(p); left--) {
		/* A longer jump belongs to a program that is too large. */
		program_emit(p, REGEX_FORK, (int32_t)((int64_t)left * (n + 1) % PROGRAM_MAX));
		program_append(p, item, n);
	}
	if (high != UNBOUNDED)
		return;
	if (!low) {
		program_emit(p, REGEX_FORK, n + 2);
		program_append(p, item, n);
	}
	program_emit(p, REGEX_LOOP, -n);
}

static void alternatives_parse(struct parser *p, unsigned depth);

static void group_parse(struct parser *p, unsigned depth)
{
	const int32_t group = (int32_t)++p->groups;

	if (depth == SIEVE_NESTING_MAX) {
		parser_limit(p, "parentheses are nested more than 32 deep");
		return;
	}
	program_emit(p, REGEX_SAVE, 2 * group);
	alternatives_parse(p, depth + 1);
	program_emit(p, REGEX_SAVE, 2 * group + 1);
	if (group <= 9)
		p->closed |= 1u << group;
	if (!parser_accept(p, ")"))
		parser_fail(p, "( lacks its )");
}

/* Returns whether the item can be repeated. */
static bool item_parse(struct parser *p, unsigned depth)
{
	const uint8_t c = *p->at++;

	switch (c) {
	case '^':
	case '$':
		program_emit(p, REGEX_ASSERT, c == '^' ? BEFORE(REGEX_EDGE) : AFTER(REGEX_EDGE));
		return false;
	case '\\':
		return escape_parse(p);
	case '[':
		bracket_parse(p);
		break;
	case '(':
		group_parse(p, depth);
		break;
	case '.':
		set_emit(p, (struct regex_set){ 0 }, true);
		break;
	default:
		literal_emit(p, c);
	}
	return true;
}

static void branch_parse(struct parser *p, unsigned depth)
{
	bool repeatable = false;
	int32_t start = 0;

	while (parser_is_sound(p) && p->at < p->end) {
		if (*p->at == '|' || (*p->at == ')' && depth))
			return;
		if (!sieve_is_among(*p->at, "*+?{")) {
			start = program_length(p);
			repeatable = item_parse(p, depth);
		} else if (repeatable) {
			repetition_parse(p, start);
		} else {
			parser_fail(p, "*, +, ? or { follows nothing that can be repeated");
		}
	}
}

static void alternatives_parse(struct parser *p, unsigned depth)
{
	int32_t exits = -1; /* the jumps to the end, linked by their arguments */

	for (;;) {
		const int32_t fork = program_length(p);

		program_emit(p, REGEX_JUMP, 1); /* becomes a fork if another branch follows */
		branch_parse(p, depth);
		if (!parser_accept(p, "|"))
			break;
		program_emit(p, REGEX_JUMP, exits);
		if (!parser_is_sound(p))
			return;
		exits = program_length(p) - 1;
		*program_at(p, fork) = (struct regex_instruction){ .op = REGEX_FORK, .argument = exits + 1 - fork };
	}
	while (exits >= 0) {
		const int32_t jump = exits;

		exits = program_at(p, jump)->argument;
		program_at(p, jump)->argument = program_length(p) - jump;
	}
}

/* A class is a range of bytes. */
static void classes_compute(struct sieve_regex *regex, size_t n_sets)
{
	bool begins[257] = { false };

	for (uint32_t i = 0; i < regex->length; i++) {
		const struct regex_instruction *instruction = &regex->program[i];

		if (instruction->op != REGEX_BYTE)
			continue;
		begins[instruction->argument] = begins[instruction->argument + 1] = true;
		begins[instruction->other] = begins[instruction->other + 1] = true;
	}
	for (unsigned c = 1; c < 256; c++) {
		begins[c] |= regex_side_of((uint8_t)c) != regex_side_of((uint8_t)(c - 1));
		for (size_t i = 0; i < n_sets; i++)
			begins[c] |= regex_set_has(&regex->sets[i], c) != regex_set_has(&regex->sets[i], c - 1);
		regex->classes[c] = (uint8_t)(regex->classes[c - 1] + begins[c]);
	}
	regex->n_classes = regex->classes[255] + 1u;
}

static void parser_finish(struct parser *p, struct sieve_regex *regex)
{
	if (parser_is_sound(p) && regex) {
		regex->program = (const void *)sieve_text_copy(p->task, sieve_text_of(&p->program)).at;
		regex->sets = (const void *)sieve_text_copy(p->task, sieve_text_of(&p->sets)).at;
		regex->length = (uint32_t)program_length(p);
		regex->groups = p->groups;
		regex->references = p->references;
		regex->caseless = p->caseless;
		if (!p->task->status)
			classes_compute(regex, p->sets.len / sizeof(struct regex_set));
	}
	keel_buffer_free(&p->program);
	keel_buffer_free(&p->sets);
}

const struct sieve_regex *sieve_regex_compile(struct sieve_task *task, struct message_text pattern, bool caseless)
{
	struct parser p = { task, pattern.at, pattern.at + pattern.len, caseless };
	struct sieve_regex *regex = sieve_alloc(task, sizeof(*regex));

	if (pattern.len > PATTERN_MAX)
		parser_limit(&p, "it is too long; split it into a list");
	sieve_charge(task, 500 + 4 * pattern.len);
	program_emit(&p, REGEX_SAVE, 0);
	alternatives_parse(&p, 0);
	program_emit(&p, REGEX_SAVE, 1);
	program_emit(&p, REGEX_MATCH, 0);
	parser_finish(&p, regex);
	if (task->status)
		return NULL;
	if (p.limited) {
		regex->excess = p.cause;
		if (task->compiling)
			regex_excess_report(task, regex);
	} else if (p.cause) {
		sieve_fail(task, "invalid regular expression \"%.*s\": %s", SIEVE_SHOWN(pattern), p.cause);
		sieve_failure_confine(task);
		return NULL;
	}
	return regex;
}

/* A wide set, as in "a.*b", keeps threads alive, so the states of several such patterns would multiply. */
static bool regex_is_narrow(const struct sieve_regex *regex)
{
	if (regex->excess || regex->references)
		return false;
	for (uint32_t i = 0; i < regex->length; i++) {
		int members = 0;

		if (regex->program[i].op != REGEX_SET)
			continue;
		for (unsigned c = 0; c <= UINT8_MAX; c++)
			members += regex_set_has(&regex->sets[regex->program[i].argument], c);
		if (members > NARROW_SET_MAX)
			return false;
	}
	return true;
}

static void program_append_regex(struct parser *p, const struct sieve_regex *regex)
{
	for (uint32_t i = 0; i < regex->length; i++) {
		struct regex_instruction instruction = regex->program[i];

		if (instruction.op == REGEX_SET)
			set_emit(p, regex->sets[instruction.argument], false);
		else
			program_append(p, &instruction, 1);
	}
}

void sieve_regex_join(struct sieve_task *task, struct sieve_string *keys)
{
	struct sieve_string *first = NULL;
	struct parser p = { task };
	struct sieve_regex *joined = NULL;

	for (struct sieve_string **link = &keys, *key; !task->status && (key = *link);) {
		const bool joins = !key->references && program_length(&p) + key->regex->length < JOINED_MAX &&
				   regex_is_narrow(key->regex);

		if (joins && first) {
			program_emit(&p, REGEX_FORK, (int32_t)key->regex->length + 1);
			program_append_regex(&p, key->regex);
			*link = key->next;
			continue;
		}
		if (joins)
			first = key;
		link = &key->next;
	}
	if (first && p.program.len) {
		program_append_regex(&p, first->regex);
		joined = sieve_alloc(task, sizeof(*joined));
		first->regex = joined;
	}
	parser_finish(&p, joined);
}
