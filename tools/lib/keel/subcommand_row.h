/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the files of keel/subcommand share. Each function that appends leaves a failure in out->failed. */
#ifndef KEEL_SUBCOMMAND_ROW_H
#define KEEL_SUBCOMMAND_ROW_H

#include "tools/lib/keel/subcommand.h"

/* Words of the command line. */
struct keel_words {
	char **at;
	int n;
};

static inline const struct keel_subcommand *keel_subcommand_at(const struct keel_subcommands *table, size_t i)
{
	return (const void *)((const char *)table->rows + i * table->stride);
}

/* Returns the text behind its first word and the space. */
static inline const char *keel_word_next(const char *text)
{
	text += strcspn(text, " ");
	return *text ? text + 1 : text;
}

/* Counts the leading words that the row's name and `typed` share, and sets *rest to the remainder of the name. */
static inline int keel_subcommand_match(const struct keel_subcommand *row, struct keel_words typed, const char **rest)
{
	const char *name = row->words;
	int n = 0;

	for (; n < typed.n && *name; n++) {
		const size_t len = strcspn(name, " ");

		if (strlen(typed.at[n]) != len || memcmp(typed.at[n], name, len) != 0)
			break;
		name = keel_word_next(name);
	}
	*rest = name;
	return n;
}

/* subcommand_help.c */
/* Appends each word after a space. */
void keel_words_append(struct keel_words words, struct keel_buffer *out);
/* Appends the help of the program, whose options are `global`. */
void keel_subcommands_help(const struct keel_subcommands *table, const struct keel_options *global,
			   struct keel_buffer *out);
/* Appends the help of a group. */
void keel_subcommands_help_group(const struct keel_subcommands *table, struct keel_words group,
				 struct keel_buffer *out);

/* subcommand_nearest.c */
/* Appends the commands or groups that the user probably meant, under a heading. Returns false if there is none. */
bool keel_subcommands_suggest(const struct keel_subcommands *table, struct keel_words typed, struct keel_buffer *out);

#endif
