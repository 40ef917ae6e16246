// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Runs all threads of a regular expression in step, so each byte is read once (Thompson's simulation, with Pike's
 * captures). For a long text the steps are cached, which builds the part of a DFA that the text needs.
 */
#include <stdlib.h>

#include "porcupined/filter/sieve/regex.h"
#include "tools/lib/keel/cleanup.h"

#define CACHE_TEXT_MIN 512   /* bytes of a text for which a cache pays */
#define CACHE_MAX (8u << 20) /* bytes; a full cache is cleared */
#define CACHE_BUCKETS 1024
#define CACHED_BYTES 4    /* that cached transitions cover in one step */
#define CHARGE_BYTES 4096 /* between two charges for them */
#define UNSET UINT32_MAX
#define END (-1) /* in place of a byte */

/* A thread is an instruction's index followed by its slots. Threads are in the order of their preference. */
struct machine {
	struct sieve_task *task;
	const struct sieve_regex *regex;
	uint32_t slots;
	uint32_t *threads, *next, n, n_next;
	uint32_t *visited, generation; /* of each instruction */
	struct frame {
		uint32_t index, value; /* an instruction to visit; or, with restore, a slot and its earlier value */
		bool restore;
	} * stack;
	uint32_t *current, *best; /* slots */
	bool matched;
};

static bool machine_init(struct machine *m, struct sieve_task *task, const struct sieve_regex *regex, uint32_t slots)
{
	const size_t n = regex->length, list = n * (1 + slots);
	uint32_t *memory;

	*m = (struct machine){ task, regex, slots };
	if (!sieve_charge(task, 10 + n / SIEVE_SCAN_BYTES))
		return false;
	memory = malloc((n + 2 * list + 2 * (size_t)slots) * sizeof(*memory) + (n + 1) * sizeof(*m->stack));
	if (!memory) {
		sieve_status(task, -ENOMEM);
		return false;
	}
	m->visited = memset(memory, 0, n * sizeof(*memory));
	m->threads = memory + n;
	m->next = m->threads + list;
	m->current = m->next + list;
	m->best = m->current + slots;
	m->stack = (struct frame *)(m->best + slots);
	return true;
}

static void machine_exit(struct machine *m)
{
	free(m->visited);
}

static void thread_add(struct machine *m, uint32_t index)
{
	uint32_t *thread = m->next + (size_t)m->n_next++ * (1 + m->slots);

	thread[0] = index;
	if (m->slots)
		memcpy(thread + 1, m->current, m->slots * sizeof(*thread));
}

/* Follows one thread up to the instructions that consume. Returns true if it matches, which ends all later threads. */
static bool thread_run(struct machine *m, uint32_t start, int context, int c, uint32_t position)
{
	struct frame *top = m->stack;

	*top++ = (struct frame){ start };
	while (top > m->stack) {
		const struct frame frame = *--top;
		uint32_t i = frame.index;

		if (frame.restore) {
			m->current[i] = frame.value;
			continue;
		}
		/* A case that does not move i ends this loop, since i is then visited. */
		while (m->visited[i] != m->generation) {
			const struct regex_instruction *instruction = &m->regex->program[i];
			const uint32_t argument = (uint32_t)instruction->argument;

			m->visited[i] = m->generation;
			m->task->steps++;
			switch (instruction->op) {
			case REGEX_ASSERT:
				i += !!(instruction->argument & context);
				break;
			case REGEX_SAVE:
				if (argument < m->slots) {
					*top++ = (struct frame){ argument, m->current[argument], true };
					m->current[argument] = position;
				}
				i++;
				break;
			case REGEX_JUMP:
				i += argument;
				break;
			case REGEX_FORK:
				*top++ = (struct frame){ i + argument };
				i++;
				break;
			case REGEX_LOOP:
				*top++ = (struct frame){ i + 1 };
				i += argument;
				break;
			case REGEX_MATCH:
				memcpy(m->best, m->current, m->slots * sizeof(*m->best));
				m->matched = true;
				return true;
			default:
				if (c != END && regex_consumes(m->regex, instruction, (uint8_t)c))
					thread_add(m, i + 1);
			}
		}
	}
	return false;
}

/* Moves all threads over the byte c. Returns whether the task goes on. */
static bool machine_step(struct machine *m, enum regex_side before, int c, uint32_t position)
{
	const int context = REGEX_CONTEXT(before, c == END ? REGEX_EDGE : regex_side_of((uint8_t)c));
	uint32_t *threads = m->threads;

	m->generation++;
	m->n_next = 0;
	for (size_t i = 0; i < m->n; i++) {
		const uint32_t *thread = threads + i * (1 + m->slots);

		if (m->slots)
			memcpy(m->current, thread + 1, m->slots * sizeof(*thread));
		if (thread_run(m, thread[0], context, c, position))
			break;
	}
	if (!m->matched) {
		for (uint32_t i = 0; i < m->slots; i++)
			m->current[i] = UNSET;
		thread_run(m, 0, context, c, position);
	}
	m->threads = m->next;
	m->next = threads;
	m->n = m->n_next;
	return sieve_charge(m->task, (uint64_t)m->n * m->slots / SIEVE_SCAN_BYTES);
}

static void machine_run(struct machine *m, struct message_text text)
{
	enum regex_side before = REGEX_EDGE;

	for (size_t i = 0; i < text.len; i++) {
		if (!machine_step(m, before, text.at[i], (uint32_t)i))
			return;
		/* A preferred thread can still change the captures. */
		if (m->matched && (!m->slots || !m->n))
			return;
		before = regex_side_of(text.at[i]);
	}
	machine_step(m, before, END, (uint32_t)text.len);
}

/* States refer to each other by their offset in words; 0 is none. */
struct cache {
	struct keel_buffer states;
	uint32_t buckets[CACHE_BUCKETS];
};

struct state {
	uint32_t chain, before, n;
	uint32_t words[]; /* the successor for each class, then n threads */
};

static struct state *state_at(const struct cache *cache, uint32_t offset)
{
	return (struct state *)((uint32_t *)(void *)cache->states.data + offset);
}

/* Returns the state of the machine's threads, or 0 after a failure. */
static uint32_t state_get(struct cache *cache, const struct machine *m, enum regex_side before)
{
	const size_t successors = m->regex->n_classes * sizeof(uint32_t), threads = m->n * sizeof(uint32_t);
	const size_t size = sizeof(struct state) + successors + threads;
	uint32_t hash = before, offset, *bucket;
	struct state *state;

	for (uint32_t i = 0; i < m->n; i++)
		hash = (hash ^ m->threads[i]) * 0x9e3779b1u + 1;
	bucket = &cache->buckets[(hash >> 16) % CACHE_BUCKETS];
	for (offset = *bucket; offset; offset = state->chain) {
		state = state_at(cache, offset);
		m->task->steps++;
		if (state->before == before && state->n == m->n &&
		    !memcmp(state->words + m->regex->n_classes, m->threads, threads))
			return offset;
	}
	if (!cache->states.len)
		keel_buffer_le32(&cache->states, 0);
	if (!sieve_status(m->task, keel_buffer_reserve(&cache->states, size)) || !sieve_charge(m->task, size / 32))
		return 0;
	offset = (uint32_t)(cache->states.len / sizeof(uint32_t));
	cache->states.len += size;
	state = state_at(cache, offset);
	*state = (struct state){ *bucket, before, m->n };
	memset(state->words, 0, successors);
	memcpy(state->words + m->regex->n_classes, m->threads, threads);
	*bucket = offset;
	return offset;
}

static bool state_step(const struct cache *cache, struct machine *m, uint32_t offset, int c)
{
	const struct state *state = state_at(cache, offset);

	m->n = state->n;
	memcpy(m->threads, state->words + m->regex->n_classes, m->n * sizeof(uint32_t));
	return machine_step(m, state->before, c, 0);
}

/* Returns the successor, or 0 after a match or a failure. */
static uint32_t state_extend(struct cache *cache, struct machine *m, uint32_t offset, uint8_t c)
{
	const bool full = cache->states.len > CACHE_MAX;
	uint32_t next;

	if (!state_step(cache, m, offset, c) || m->matched)
		return 0;
	if (full) {
		keel_buffer_clear(&cache->states);
		memset(cache->buckets, 0, sizeof(cache->buckets));
	}
	next = state_get(cache, m, regex_side_of(c));
	if (!full)
		state_at(cache, offset)->words[m->regex->classes[c]] = next;
	return next;
}

static void machine_run_cached(struct machine *m, struct message_text text)
{
	const uint8_t *classes = m->regex->classes;
	struct cache cache = { 0 };
	uint32_t offset = state_get(&cache, m, REGEX_EDGE);

	for (size_t i = 0; offset && i < text.len;) {
		const size_t end = text.len - i < CHARGE_BYTES ? text.len : i + CHARGE_BYTES;

		if (!sieve_charge(m->task, (end - i) / CACHED_BYTES))
			offset = 0;
		for (; offset && i < end; i++) {
			const uint32_t next = state_at(&cache, offset)->words[classes[text.at[i]]];

			if (next)
				offset = next;
			else
				offset = state_extend(&cache, m, offset, text.at[i]);
		}
	}
	if (offset)
		state_step(&cache, m, offset, END);
	keel_buffer_free(&cache.states);
}

static void captures_find(struct sieve_task *task, const struct sieve_regex *regex, struct message_text value,
			  struct message_text *captures, unsigned n)
{
	KEEL_CLEANUP(machine_exit) struct machine m = { 0 };

	if (!machine_init(&m, task, regex, 2 * n))
		return;
	machine_run(&m, value);
	for (size_t i = 0; m.matched && i < n; i++)
		if (m.best[2 * i + 1] != UNSET)
			captures[i] = sieve_text_slice(value, m.best[2 * i], m.best[2 * i + 1]);
}

bool sieve_regex_match(struct sieve_task *task, const struct sieve_regex *regex, struct message_text value,
		       struct message_text *captures, unsigned n)
{
	KEEL_CLEANUP(machine_exit) struct machine m = { 0 };

	if (regex->excess)
		return regex_excess_report(task, regex);
	if (regex->references)
		return sieve_regex_backtrack(task, regex, value, captures, n);
	if (!machine_init(&m, task, regex, 0))
		return false;
	if (value.len < CACHE_TEXT_MIN)
		machine_run(&m, value);
	else
		machine_run_cached(&m, value);
	if (m.matched && n)
		captures_find(task, regex, value, captures, n > regex->groups ? regex->groups + 1 : n);
	return m.matched && !task->status;
}
