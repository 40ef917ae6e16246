// SPDX-License-Identifier: GPL-2.0-or-later
/* Match types and comparators (RFC 5228 2.7, RFC 5231, RFC 4790 9). */
#include <inttypes.h>
#include <stdio.h>

#include "porcupined/filter/sieve/run.h"

static struct message_text number_digits(struct message_text text)
{
	size_t start = 0, end = 0;

	while (end < text.len && sieve_is_digit(text.at[end]))
		end++;
	while (start + 1 < end && text.at[start] == '0')
		start++;
	return sieve_text_slice(text, start, end);
}

static int numbers_compare(struct message_text a, struct message_text b)
{
	a = number_digits(a);
	b = number_digits(b);
	/* A text without a leading digit is positive infinity. */
	if (!a.len || !b.len)
		return !a.len - !b.len;
	return a.len != b.len ? (a.len < b.len ? -1 : 1) : memcmp(a.at, b.at, a.len);
}

static enum sieve_relation texts_compare(const struct sieve_match *m, struct message_text a, struct message_text b)
{
	const size_t n = a.len < b.len ? a.len : b.len;
	const bool caseless = m->node->comparator == SIEVE_CASEMAP;
	int order = 0;

	if (m->node->comparator == SIEVE_NUMERIC) {
		sieve_charge_scan(&m->run->task, a.len + b.len);
		order = numbers_compare(a, b);
	} else {
		sieve_charge_scan(&m->run->task, n);
		for (size_t i = 0; i < n && !order; i++)
			order = caseless ? sieve_upper(a.at[i]) - sieve_upper(b.at[i]) : a.at[i] - b.at[i];
		if (!order)
			order = (a.len > b.len) - (a.len < b.len);
	}
	return order < 0 ? SIEVE_LESS : order ? SIEVE_GREATER : SIEVE_EQUAL;
}

/* Copies a text in lower case, eight bytes at a time: bodies are long. */
static void text_fold(uint8_t *out, struct message_text text)
{
	const uint64_t ones = UINT64_MAX / 255;
	size_t i = 0;

	for (uint64_t word, low; text.len - i >= sizeof(word); i += sizeof(word)) {
		memcpy(&word, text.at + i, sizeof(word));
		low = word & 0x7f * ones;
		word |= ((low + (0x80 - 'A') * ones) & ~(low + (0x7f - 'Z') * ones) & ~word & 0x80 * ones) >> 2;
		memcpy(out + i, &word, sizeof(word));
	}
	for (; i < text.len; i++)
		out[i] = sieve_lower(text.at[i]);
}

/* Appends a text to run->folded, which must have the capacity. */
static struct message_text folded_append(struct sieve_run *run, struct message_text text)
{
	uint8_t *at = run->folded.data + run->folded.len;

	text_fold(at, text);
	return (struct message_text){ at, text.len };
}

struct glob {
	struct message_text value, pattern;
	size_t v, p; /* positions in them */
	unsigned wildcards;
	uint32_t spans[SIEVE_CAPTURES][2];
};

static void glob_capture(struct glob *g, unsigned wildcard, size_t start, size_t end)
{
	if (wildcard >= SIEVE_CAPTURES)
		return;
	g->spans[wildcard][0] = (uint32_t)start;
	g->spans[wildcard][1] = (uint32_t)end;
}

/* Matches the pattern up to its next "*" or its end. */
static bool glob_segment_match(struct glob *g)
{
	for (; g->p < g->pattern.len && g->pattern.at[g->p] != '*'; g->p++, g->v++) {
		if (g->v == g->value.len)
			return false;
		if (g->pattern.at[g->p] == '?') {
			glob_capture(g, ++g->wildcards, g->v, g->v + 1);
			continue;
		}
		g->p += g->pattern.at[g->p] == '\\' && g->p + 1 < g->pattern.len;
		if (g->pattern.at[g->p] != g->value.at[g->v])
			return false;
	}
	return g->p < g->pattern.len || g->v == g->value.len;
}

/* Gives the "*" at the position as little as possible (RFC 5229 3.2). Earlier ones never need to be revisited. */
static bool glob_star_match(struct sieve_task *task, struct glob *g)
{
	const size_t start = g->v, segment = g->p + 1;
	const unsigned star = g->wildcards + 1;
	size_t literal = 0;

	while (segment + literal < g->pattern.len && !sieve_is_among(g->pattern.at[segment + literal], "*?\\"))
		literal++;
	for (size_t end = segment == g->pattern.len ? g->value.len : start; end <= g->value.len; end++) {
		const uint8_t *found = memmem(g->value.at + end, g->value.len - end, g->pattern.at + segment, literal);
		bool matched;

		if (!found)
			return false;
		g->v = end = (size_t)(found - g->value.at);
		g->p = segment;
		g->wildcards = star;
		matched = glob_segment_match(g);
		if (!sieve_charge(task, (literal ? 8 : 1) + g->p - segment))
			return false;
		if (matched) {
			glob_capture(g, star, start, end);
			return true;
		}
	}
	return false;
}

static bool glob_match(struct sieve_task *task, struct glob *g)
{
	if (!glob_segment_match(g))
		return false;
	while (g->p < g->pattern.len)
		if (!glob_star_match(task, g))
			return false;
	glob_capture(g, 0, 0, g->value.len);
	return true;
}

/* Returns the number of match variables that a match has to set. */
static unsigned captures_count(const struct sieve_match *m)
{
	/* RFC 5173 6: the body test leaves the match variables alone. */
	return m->node->word == SIEVE_WORD_BODY ? 0 : m->run->script->captures;
}

static bool wildcards_match(const struct sieve_match *m, struct message_text original, struct message_text value,
			    struct message_text key)
{
	struct glob glob = { value, key };

	if (!glob_match(&m->run->task, &glob))
		return false;
	for (unsigned i = 0; i < captures_count(m); i++)
		sieve_variable_set(m->run, i, sieve_text_slice(original, glob.spans[i][0], glob.spans[i][1]));
	return true;
}

static bool regex_match(const struct sieve_match *m, struct message_text value, const struct sieve_regex *regex)
{
	struct message_text captures[SIEVE_CAPTURES];
	const unsigned n = captures_count(m);

	memset(captures, 0, n * sizeof(*captures));
	if (!sieve_regex_match(&m->run->task, regex, value, captures, n))
		return false;
	for (unsigned i = 0; i < n; i++)
		sieve_variable_set(m->run, i, captures[i]);
	return true;
}

/* :contains and :matches. The value is folded once for all keys. */
static bool substrings_match(struct sieve_match *m, struct message_text original)
{
	struct sieve_run *run = m->run;
	const bool caseless = m->node->comparator == SIEVE_CASEMAP;
	struct message_text value = original;
	size_t longest = 0;

	if (caseless) {
		for (const struct sieve_string *key = m->keys; key; key = key->next)
			longest = key->text.len > longest ? key->text.len : longest;
		keel_buffer_clear(&run->folded);
		if (!sieve_status(&run->task, keel_buffer_reserve(&run->folded, value.len + longest)))
			return false;
		value = folded_append(run, value);
		run->folded.len = value.len;
	}
	for (const struct sieve_string *key = m->keys; key; key = key->next) {
		const struct message_text text = caseless ? folded_append(run, key->text) : key->text;

		if (!sieve_charge_scan(&run->task, value.len + text.len))
			return false;
		if (m->node->tags & TAG(CONTAINS) ? memmem(value.at, value.len, text.at, text.len) != NULL
						  : wildcards_match(m, original, value, text))
			return true;
	}
	return false;
}

static bool key_match(struct sieve_match *m, struct message_text value, const struct sieve_string *key)
{
	if (m->node->tags & TAG(REGEX))
		return regex_match(m, value, key->regex);
	if (m->node->relation)
		return texts_compare(m, value, key->text) & m->node->relation;
	if (value.len != key->text.len && m->node->comparator != SIEVE_NUMERIC)
		return false;
	return texts_compare(m, value, key->text) == SIEVE_EQUAL;
}

static bool keys_match(struct sieve_match *m, struct message_text value)
{
	if (m->node->automaton && sieve_keys_search(&m->run->task, m->node->automaton, value))
		return true;
	if (!m->keys)
		return false;
	if (m->node->tags & (TAG(CONTAINS) | TAG(MATCHES)))
		return substrings_match(m, value);
	for (const struct sieve_string *key = m->keys; key && sieve_charge(&m->run->task, 1); key = key->next)
		if (key_match(m, value, key))
			return true;
	return false;
}

static struct sieve_string **key_add(struct sieve_match *m, struct sieve_string **tail, struct message_text text,
				     const struct sieve_regex *regex)
{
	struct sieve_task *task = &m->run->task;

	*tail = sieve_alloc(task, sizeof(**tail));
	if (!*tail)
		return tail;
	(*tail)->text = text;
	if (m->node->tags & TAG(REGEX))
		(*tail)->regex = regex ? regex : sieve_regex_compile(task, text, m->node->comparator == SIEVE_CASEMAP);
	return &(*tail)->next;
}

void sieve_match_init(struct sieve_match *m, struct sieve_run *run, const struct sieve_node *node)
{
	/* RFC 5232 4: a key of hasflag is a list of flags. */
	const bool split = node->word == SIEVE_WORD_HASFLAG && !(node->tags & TAG(REGEX));
	struct sieve_string *first = NULL, **tail = &first;
	const struct sieve_string *key = node->keys;

	*m = (struct sieve_match){ run, node, key };
	while (key && !key->references)
		key = key->next;
	if (!key && node->automaton)
		m->keys = NULL;
	if (!key && !split)
		return;
	for (key = node->keys; key && !run->task.status; key = key->next) {
		struct message_text text = sieve_string_expand(run, key), flag;

		if (node->automaton && !key->references)
			continue;
		if (!split)
			tail = key_add(m, tail, text, key->regex);
		while (split && !run->task.status && (flag = sieve_flag_next(&text)).len)
			tail = key_add(m, tail, flag, NULL);
	}
	m->keys = first;
}

bool sieve_match_feed(struct sieve_match *m, struct message_text value)
{
	m->count++;
	if (sieve_charge(&m->run->task, 1) && !m->found && !(m->node->tags & TAG(COUNT)))
		m->found = keys_match(m, value);
	return m->found || m->run->task.status;
}

bool sieve_match_end(struct sieve_match *m)
{
	char count[24];

	if (!(m->node->tags & TAG(COUNT)))
		return m->found;
	snprintf(count, sizeof(count), "%" PRIu64, m->count);
	return keys_match(m, sieve_text(count));
}
