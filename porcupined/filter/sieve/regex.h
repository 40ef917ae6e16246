/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A regular expression as a program for a nondeterministic automaton: regex.c writes it, regex_match.c runs it. */
#ifndef PORCUPINED_FILTER_SIEVE_REGEX_H
#define PORCUPINED_FILTER_SIEVE_REGEX_H

#include "porcupined/filter/sieve/argument.h"
#include "porcupined/filter/sieve/script.h"

enum regex_op {
	REGEX_BYTE,      /* consumes the byte "argument" or the byte "other" */
	REGEX_SET,       /* consumes a byte of sets[argument] */
	REGEX_ASSERT,    /* continues if "argument" has the bit of the position's context */
	REGEX_SAVE,      /* records the position in the slot "argument" */
	REGEX_JUMP,      /* continues "argument" instructions further */
	REGEX_FORK,      /* prefers the next instruction to that jump */
	REGEX_LOOP,      /* prefers that jump to the next instruction */
	REGEX_REFERENCE, /* consumes the text of the group "argument" */
	REGEX_MATCH,
};

struct regex_instruction {
	uint8_t op, other;
	int32_t argument;
};

struct regex_set {
	uint8_t bits[32];
};

/* The neighbour of a position on one side. */
enum regex_side { REGEX_EDGE, REGEX_WORD, REGEX_OTHER, REGEX_SIDES };
#define REGEX_CONTEXT(before, after) (1 << ((before)*REGEX_SIDES + (after)))

struct sieve_regex {
	const struct regex_instruction *program;
	const struct regex_set *sets;
	uint32_t length;
	unsigned groups, n_classes;
	bool caseless;
	bool references;      /* the program has REGEX_REFERENCE */
	const char *excess;   /* the limit that the pattern exceeds, in place of a program; or NULL */
	uint8_t classes[256]; /* no instruction tells two bytes of one class apart */
};

/* Replaces constant keys of a list by one that matches if any of them does. It has no captures. */
void sieve_regex_join(struct sieve_task *task, struct sieve_string *keys);

/* regex_backtrack.c: sieve_regex_match() for a program with back-references. */
bool sieve_regex_backtrack(struct sieve_task *task, const struct sieve_regex *regex, struct message_text value,
			   struct message_text *captures, unsigned n);

static inline bool regex_excess_report(struct sieve_task *task, const struct sieve_regex *regex)
{
	return sieve_skip(task, "cannot use the regular expression: %s", regex->excess);
}

static inline bool regex_set_has(const struct regex_set *set, unsigned c)
{
	return set->bits[c >> 3] >> (c & 7) & 1;
}

static inline bool regex_consumes(const struct sieve_regex *regex, const struct regex_instruction *instruction,
				  uint8_t c)
{
	if (instruction->op == REGEX_SET)
		return regex_set_has(&regex->sets[instruction->argument], c);
	return c == instruction->argument || c == instruction->other;
}

static inline enum regex_side regex_side_of(uint8_t c)
{
	return sieve_is_alnum(c) || c == '_' ? REGEX_WORD : REGEX_OTHER;
}

#endif
