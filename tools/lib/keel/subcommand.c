// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/subcommand.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/subcommand_row.h"

/* What the first words of a command line name: a command, or else a group, which without words is the program. */
struct lookup {
	const struct keel_subcommand *row; /* NULL: a group */
	struct keel_words name;
};

/* A command's options as keel/option takes them. */
struct row_options {
	struct keel_options options;
	struct keel_option rows[KEEL_SUBCOMMAND_ROWS];
	char program[64];
};

static struct keel_words words_skip(struct keel_words words, int n)
{
	return (struct keel_words){ words.at + n, words.n - n };
}

static struct lookup table_lookup(const struct keel_subcommands *table, struct keel_words typed)
{
	struct lookup command = { .name.at = typed.at }, group = command;

	for (size_t i = 0; i < table->n; i++) {
		const struct keel_subcommand *row = keel_subcommand_at(table, i);
		const char *rest;
		const int n = keel_subcommand_match(row, typed, &rest);

		if (!*rest && n > command.name.n) {
			command.row = row;
			command.name.n = n;
		}
		if (n > group.name.n)
			group.name.n = n;
	}
	return command.row ? command : group;
}

static const struct keel_option *json_find(const struct keel_option *rows, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (!strcmp(rows[i].name, "json") && rows[i].type == KEEL_OPTION_FLAG)
			return &rows[i];
	return NULL;
}

/* True if commands have --json while the program's own options lack it. */
static bool table_needs_json(const struct keel_subcommands *table)
{
	if (json_find(table->global->rows, table->global->n))
		return false;
	for (size_t i = 0; i < table->n; i++)
		if (json_find(keel_subcommand_at(table, i)->rows, keel_subcommand_at(table, i)->n))
			return true;
	return json_find(table->all, table->all_n) != NULL;
}

static int row_options_init(struct row_options *own, const struct keel_subcommands *table,
			    const struct keel_subcommand *row, struct keel_buffer *said)
{
	snprintf(own->program, sizeof(own->program), "%s %s", table->global->program, row->words);
	if (row->n + table->all_n > KEEL_SUBCOMMAND_ROWS) {
		keel_buffer_printf(said, "%s: more than %d options\n", own->program, KEEL_SUBCOMMAND_ROWS);
		return -EINVAL;
	}
	if (row->n)
		memcpy(own->rows, row->rows, row->n * sizeof(*own->rows));
	if (table->all_n)
		memcpy(own->rows + row->n, table->all, table->all_n * sizeof(*own->rows));
	own->options = (struct keel_options){ .program = own->program,
					      .synopsis = row->synopsis,
					      .summary = row->summary,
					      .rows = own->rows,
					      .n = row->n + table->all_n,
					      .manual_section = table->global->manual_section,
					      .details = row->details,
					      .example = row->example };
	return 0;
}

/* Names the operand that follows the n given ones, by the synopsis. */
static void operand_report_missing(const struct keel_options *options, int n, struct keel_buffer *said)
{
	const char *name = options->synopsis;
	size_t len;

	for (int i = 0; i < n; i++)
		name = keel_word_next(name);
	len = strcspn(name, " ");
	/* Several optional operands of which one is required have no single name. */
	if (!len || (name[0] == '[' && name[len - 1] == ']')) {
		keel_buffer_printf(said, "%s: missing argument\n", options->program);
		return;
	}
	if (len > 3 && !memcmp(name + len - 3, "...", 3))
		len -= 3;
	keel_buffer_printf(said, "%s: missing %.*s\n", options->program, (int)len, name);
}

static int operands_check(const struct keel_subcommand *row, const struct keel_options *options,
			  struct keel_words operands, struct keel_buffer *said)
{
	if (operands.n < row->least)
		operand_report_missing(options, operands.n, said);
	else if (row->most >= 0 && operands.n > row->most)
		keel_buffer_printf(said, "%s: unexpected argument '%s'\n", options->program, operands.at[row->most]);
	else
		return 0;
	keel_help_usage(said, "usage:", options);
	return -EINVAL;
}

/* Applies a --json that preceded the command. */
static int json_forward(const struct keel_options *options, void *given, struct keel_buffer *said)
{
	const struct keel_option *json = json_find(options->rows, options->n);

	if (!json) {
		keel_buffer_printf(said, "%s: --json is not supported by this command\n", options->program);
		return -EINVAL;
	}
	*(bool *)((char *)given + json->offset) = true;
	return 0;
}

/* Parses the options and operands of a command, whose last word is the first of `words`. */
static int row_parse(const struct keel_subcommands *table, const struct keel_subcommand *row, struct keel_words words,
		     bool json, void *given, struct keel_buffer *said)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	struct row_options own;
	int at, ret;

	ret = row_options_init(&own, table, row, said);
	if (ret)
		return ret;
	at = keel_options_parse(&own.options, words.n, words.at, given, &text);
	if (at == -ECANCELED) {
		keel_buffer_append(said, text.data, text.len);
		return at;
	}
	if (at < 0) {
		keel_buffer_printf(said, "%s: %s\n", own.program, keel_buffer_text(&text));
		return -EINVAL;
	}
	ret = operands_check(row, &own.options, words_skip(words, at), said);
	if (!ret && json)
		ret = json_forward(&own.options, given, said);
	if (!ret)
		return at;
	keel_options_free(&own.options, given);
	return ret;
}

static bool word_is_help(const char *word)
{
	return !strcmp(word, "help") || !strcmp(word, "--help") || !strcmp(word, "-h");
}

/* Appends the help of a command, a group or the program. Returns -ECANCELED, as for --help. */
static int lookup_help(const struct keel_subcommands *table, const struct keel_options *global, struct lookup found,
		       struct keel_buffer *said)
{
	struct row_options own;

	if (found.row) {
		if (row_options_init(&own, table, found.row, said))
			return -EINVAL;
		keel_options_help(&own.options, said);
	} else if (found.name.n) {
		keel_subcommands_help_group(table, found.name, said);
	} else {
		keel_subcommands_help(table, global, said);
	}
	return -ECANCELED;
}

/* Reports that the word after the group names none of its commands. */
static void command_report_unknown(const struct keel_subcommands *table, struct keel_words typed,
				   struct keel_words group, struct keel_buffer *said)
{
	keel_buffer_printf(said, "%s: no such command:", table->global->program);
	keel_words_append((struct keel_words){ typed.at, group.n + 1 }, said);
	keel_buffer_putc(said, '\n');
	if (keel_subcommands_suggest(table, typed, said))
		return;
	if (group.n)
		keel_subcommands_help_group(table, group, said);
	else
		keel_buffer_printf(said, "Run '%s help' for the list of commands.\n", table->global->program);
}

/* Answers words that run no command: a request for help, or a mistake. */
static int words_explain(const struct keel_subcommands *table, const struct keel_options *global,
			 struct keel_words typed, struct keel_buffer *said)
{
	const bool help = typed.n && !strcmp(typed.at[0], "help");
	struct lookup found;
	const char *next;

	typed = words_skip(typed, help);
	found = table_lookup(table, typed);
	next = found.name.n < typed.n ? typed.at[found.name.n] : NULL;
	if (found.row || (next && word_is_help(next)))
		return lookup_help(table, global, found, said);
	if (next && next[0] != '-') {
		command_report_unknown(table, typed, found.name, said);
		return -EINVAL;
	}
	if (help)
		return lookup_help(table, global, found, said);
	if (found.name.n) {
		keel_buffer_puts(said, global->program);
		keel_words_append(found.name, said);
		keel_buffer_puts(said, ": missing COMMAND\n");
	}
	lookup_help(table, global, found, said);
	return -EINVAL;
}

int keel_subcommands_parse(const struct keel_subcommands *table, int argc, char **argv, void *global, void *given,
			   const void **row, struct keel_buffer *said)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const struct keel_words words = { argv, argc };
	struct keel_options options = *table->global;
	struct lookup found;
	bool json = false;
	int at, ret;

	if (table_needs_json(table))
		options.json = &json;
	at = keel_options_parse(&options, argc, argv, global, &text);
	if (at == -ECANCELED) {
		if (strncmp(keel_buffer_text(&text), "Usage:", 6) == 0)
			keel_subcommands_help(table, &options, said);
		else
			keel_buffer_append(said, text.data, text.len);
		return at;
	}
	if (at < 0) {
		keel_buffer_printf(said, "%s: %s\n", options.program, keel_buffer_text(&text));
		return -EINVAL;
	}
	found = table_lookup(table, words_skip(words, at));
	if (found.row) {
		*row = found.row;
		at += found.name.n - 1;
		ret = row_parse(table, found.row, words_skip(words, at), json, given, said);
	} else {
		ret = words_explain(table, &options, words_skip(words, at), said);
	}
	if (ret >= 0)
		return at + ret;
	keel_options_free(&options, global);
	return ret;
}
