// SPDX-License-Identifier: GPL-2.0-or-later
/* The commands that are nearest to a mistyped one. */
#include <ctype.h>
#include <strings.h>

#include "tools/lib/keel/subcommand_row.h"

#define WORD_MAX 32 /* a longer word resembles nothing */
#define FAR (WORD_MAX + 1)

/* How well the typed words fit the beginning of a command's name. */
struct fit {
	int words;    /* that resemble the name's */
	size_t edits; /* in those words */
	size_t len;   /* of the part of the name to suggest: the whole, or a group */
};

static size_t size_min(size_t a, size_t b)
{
	return a < b ? a : b;
}

static bool letters_equal(char a, char b)
{
	return tolower((unsigned char)a) == tolower((unsigned char)b);
}

/* The optimal string alignment distance: insertions, deletions, substitutions and swaps of neighbours. */
static size_t word_distance(const char *a, size_t a_len, const char *b, size_t b_len)
{
	size_t d[WORD_MAX + 1][WORD_MAX + 1] = { 0 };

	for (size_t i = 0; i <= a_len; i++)
		d[i][0] = i;
	for (size_t j = 0; j <= b_len; j++)
		d[0][j] = j;
	for (size_t i = 1; i <= a_len; i++) {
		for (size_t j = 1; j <= b_len; j++) {
			d[i][j] = size_min(d[i - 1][j], d[i][j - 1]) + 1;
			d[i][j] = size_min(d[i][j], d[i - 1][j - 1] + !letters_equal(a[i - 1], b[j - 1]));
			if (i < 2 || j < 2)
				continue;
			if (letters_equal(a[i - 1], b[j - 2]) && letters_equal(a[i - 2], b[j - 1]))
				d[i][j] = size_min(d[i][j], d[i - 2][j - 2] + 1);
		}
	}
	return d[a_len][b_len];
}

/* The edits that turn `typed` into the word, or FAR above both one and a third of it. An abbreviation is one edit. */
static size_t word_edits(const char *typed, const char *word, size_t len)
{
	const size_t typed_len = strlen(typed);
	size_t edits;

	if (typed_len > WORD_MAX || len > WORD_MAX)
		return FAR;
	if (typed_len >= 2 && typed_len < len && !strncasecmp(typed, word, typed_len))
		return 1;
	edits = word_distance(typed, typed_len, word, len);
	return edits <= 1 || edits <= len / 3 ? edits : FAR;
}

static struct fit row_fit(const struct keel_subcommand *row, struct keel_words typed)
{
	struct fit fit = { 0 };

	for (const char *word = row->words; *word && fit.words < typed.n; word = keel_word_next(word)) {
		const size_t len = strcspn(word, " ");
		const size_t edits = word_edits(typed.at[fit.words], word, len);

		if (edits == FAR)
			break;
		fit.words++;
		fit.edits += edits;
		fit.len = (size_t)(word - row->words) + len;
	}
	return fit;
}

static bool fit_better(struct fit a, struct fit b)
{
	return a.words != b.words ? a.words > b.words : a.edits < b.edits;
}

/* True if an earlier row yields the same suggestion as row n, as the rows of a group do. */
static bool fit_repeats(const struct keel_subcommands *table, size_t n, struct keel_words typed, struct fit fit)
{
	for (size_t i = 0; i < n; i++) {
		const struct keel_subcommand *row = keel_subcommand_at(table, i);

		if (row_fit(row, typed).len == fit.len &&
		    !memcmp(row->words, keel_subcommand_at(table, n)->words, fit.len))
			return true;
	}
	return false;
}

static void suggestion_append(const struct keel_subcommands *table, const char *name, size_t len, bool *any,
			      struct keel_buffer *out)
{
	if (!*any)
		keel_buffer_puts(out, "Did you mean:\n");
	*any = true;
	keel_buffer_printf(out, "  %s %.*s\n", table->global->program, (int)len, name);
}

/* For a command whose group was left out: "drain" for "cluster drain". */
static bool suggest_by_last_word(const struct keel_subcommands *table, const char *typed, struct keel_buffer *out)
{
	bool any = false;

	for (size_t i = 0; i < table->n; i++) {
		const char *name = keel_subcommand_at(table, i)->words, *space = strrchr(name, ' ');

		if (space && !strcasecmp(space + 1, typed))
			suggestion_append(table, name, strlen(name), &any, out);
	}
	return any;
}

bool keel_subcommands_suggest(const struct keel_subcommands *table, struct keel_words typed, struct keel_buffer *out)
{
	struct fit best = { 0 };
	int known = 0; /* leading words that name a group */
	bool any = false;

	for (size_t i = 0; i < table->n; i++) {
		const struct keel_subcommand *row = keel_subcommand_at(table, i);
		const struct fit fit = row_fit(row, typed);
		const char *rest;
		const int exact = keel_subcommand_match(row, typed, &rest);

		known = exact > known ? exact : known;
		if (fit_better(fit, best))
			best = fit;
	}
	/* An exact last word is better evidence than one similar first word. */
	if (!known && best.words <= 1 && suggest_by_last_word(table, typed.at[0], out))
		return true;
	if (best.words <= known)
		return false;
	for (size_t i = 0; i < table->n; i++) {
		const struct keel_subcommand *row = keel_subcommand_at(table, i);
		const struct fit fit = row_fit(row, typed);

		if (!fit_better(best, fit) && !fit_repeats(table, i, typed, fit))
			suggestion_append(table, row->words, fit.len, &any, out);
	}
	return any;
}
