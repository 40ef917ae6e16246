// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Runs a regular expression that has back-references, which no automaton can match. Backtracking can take exponential
 * time, so every instruction is charged, and the run's limit of steps ends it.
 */
#include <stdlib.h>

#include "porcupined/filter/sieve/regex.h"

#define STACK_MAX (8u << 20) /* bytes */
#define SLOTS (2 * SIEVE_CAPTURES)
#define UNSET UINT32_MAX

struct frame {
	uint32_t index, position; /* an alternative to try; or, with restore, a cell and its earlier value */
	bool restore;
};

struct search {
	struct sieve_task *task;
	const struct sieve_regex *regex;
	struct message_text text;
	uint32_t index, position;
	uint32_t *cells; /* the slots; then, for each REGEX_LOOP, the position of its last iteration */
	struct keel_buffer stack;
};

static void frame_push(struct search *s, struct frame frame)
{
	if (s->stack.len >= STACK_MAX)
		sieve_limit(s->task, "the text is too long for a regular expression with a back-reference");
	else
		sieve_status(s->task, keel_buffer_append(&s->stack, &frame, sizeof(frame)));
}

static void cell_set(struct search *s, uint32_t cell)
{
	frame_push(s, (struct frame){ cell, s->cells[cell], true });
	s->cells[cell] = s->position;
}

/* Goes back to the latest alternative. Returns false if none is left. */
static bool search_retreat(struct search *s)
{
	while (s->stack.len) {
		struct frame frame;

		s->stack.len -= sizeof(frame);
		memcpy(&frame, s->stack.data + s->stack.len, sizeof(frame));
		if (!frame.restore) {
			s->index = frame.index;
			s->position = frame.position;
			return true;
		}
		s->cells[frame.index] = frame.position;
	}
	return false;
}

static struct message_text group_text(const struct search *s, size_t group)
{
	if (s->cells[2 * group + 1] == UNSET)
		return (struct message_text){ 0 };
	return sieve_text_slice(s->text, s->cells[2 * group], s->cells[2 * group + 1]);
}

static bool reference_consume(struct search *s, uint32_t group)
{
	const struct message_text earlier = group_text(s, group);
	struct message_text here;

	if (!earlier.at || earlier.len > s->text.len - s->position || !sieve_charge_scan(s->task, earlier.len))
		return false;
	here = sieve_text_slice(s->text, s->position, s->position + earlier.len);
	s->position += (uint32_t)here.len;
	return s->regex->caseless ? sieve_text_equal(earlier, here) : !memcmp(earlier.at, here.at, here.len);
}

static int context_get(const struct search *s)
{
	const enum regex_side before = s->position ? regex_side_of(s->text.at[s->position - 1]) : REGEX_EDGE;
	const enum regex_side after = s->position < s->text.len ? regex_side_of(s->text.at[s->position]) : REGEX_EDGE;

	return REGEX_CONTEXT(before, after);
}

/* Returns false at a dead end. */
static bool instruction_run(struct search *s)
{
	const uint32_t index = s->index++;
	const struct regex_instruction *instruction = &s->regex->program[index];
	const uint32_t argument = (uint32_t)instruction->argument;

	switch (instruction->op) {
	case REGEX_ASSERT:
		return instruction->argument & context_get(s);
	case REGEX_REFERENCE:
		return reference_consume(s, argument);
	case REGEX_SAVE:
		if (argument < SLOTS)
			cell_set(s, argument);
		return true;
	case REGEX_JUMP:
		s->index = index + argument;
		return true;
	case REGEX_FORK:
		frame_push(s, (struct frame){ index + argument, s->position });
		return true;
	case REGEX_LOOP:
		/* An iteration that has consumed nothing would repeat for ever. */
		if (s->cells[SLOTS + index] == s->position)
			return true;
		frame_push(s, (struct frame){ s->index, s->position });
		cell_set(s, SLOTS + index);
		s->index = index + argument;
		return true;
	default:
		if (s->position == s->text.len)
			return false;
		return regex_consumes(s->regex, instruction, s->text.at[s->position++]);
	}
}

static bool search_run(struct search *s)
{
	uint32_t start = 0;

	while (sieve_charge(s->task, 1)) {
		if (s->regex->program[s->index].op == REGEX_MATCH)
			return true;
		if (instruction_run(s) || search_retreat(s))
			continue;
		if (start == s->text.len)
			return false;
		s->index = 0;
		s->position = ++start;
	}
	return false;
}

bool sieve_regex_backtrack(struct sieve_task *task, const struct sieve_regex *regex, struct message_text value,
			   struct message_text *captures, unsigned n)
{
	const size_t size = (SLOTS + regex->length) * sizeof(uint32_t);
	struct search s = { task, regex, value.len ? value : SIEVE_EMPTY };
	bool matched;

	if (!sieve_charge_scan(task, regex->length))
		return false;
	s.cells = malloc(size);
	if (!s.cells)
		return sieve_status(task, -ENOMEM);
	memset(s.cells, 0xff, size); /* UNSET */
	matched = search_run(&s);
	for (unsigned i = 0; matched && i < n; i++)
		captures[i] = group_text(&s, i);
	keel_buffer_free(&s.stack);
	free(s.cells);
	return matched;
}
