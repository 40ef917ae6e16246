// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The lists of commands in --help. tools/completion.bash reads them: a command's line, and no other, begins with two
 * spaces and a letter, and at least two spaces precede its summary.
 */
#include "tools/lib/keel/subcommand_row.h"

#define NAME_WIDTH_MAX 30 /* a wider name and synopsis push the summary to the next line */
#define SYNOPSIS_INDENT 6

void keel_words_append(struct keel_words words, struct keel_buffer *out)
{
	for (int i = 0; i < words.n; i++)
		keel_buffer_printf(out, " %s", words.at[i]);
}

static bool row_in_group(const struct keel_subcommand *row, struct keel_words group)
{
	const char *rest;

	return keel_subcommand_match(row, group, &rest) == group.n;
}

static size_t row_width(const struct keel_subcommand *row)
{
	return strlen(row->words) + (*row->synopsis ? 1 + strlen(row->synopsis) : 0);
}

static void row_list(const struct keel_subcommand *row, size_t width, struct keel_buffer *out)
{
	const size_t column = 2 + width + 2;

	keel_buffer_printf(out, "  %s%s", row->words, *row->synopsis ? " " : "");
	if (row_width(row) > width) {
		keel_help_wrap(out, row->synopsis, SYNOPSIS_INDENT);
		keel_buffer_printf(out, "%*s", (int)column, "");
	} else {
		keel_buffer_printf(out, "%s%*s", row->synopsis, (int)(width - row_width(row) + 2), "");
	}
	keel_help_wrap(out, row->summary, column);
}

/* Lists the commands of a group; the empty group is the program, which alone has headings. */
static void rows_list(const struct keel_subcommands *table, struct keel_words group, struct keel_buffer *out)
{
	size_t width = 0;
	bool first = true;

	for (size_t i = 0; i < table->n; i++) {
		const struct keel_subcommand *row = keel_subcommand_at(table, i);

		if (row_in_group(row, group) && row_width(row) > width)
			width = row_width(row);
	}
	if (width > NAME_WIDTH_MAX)
		width = NAME_WIDTH_MAX;
	for (size_t i = 0; i < table->n; i++) {
		const struct keel_subcommand *row = keel_subcommand_at(table, i);

		if (!row_in_group(row, group))
			continue;
		if (row->heading && !group.n)
			keel_buffer_printf(out, "\n%s:\n", row->heading);
		else if (first)
			keel_buffer_puts(out, "\nCommands:\n");
		first = false;
		row_list(row, width, out);
	}
}

static void footer_append(const struct keel_subcommands *table, struct keel_words group, struct keel_buffer *out)
{
	keel_buffer_printf(out, "\nRun '%s help", table->global->program);
	keel_words_append(group, out);
	keel_buffer_puts(out, " COMMAND' for the options of a command.\n");
	keel_help_manual(out, table->global);
}

void keel_subcommands_help(const struct keel_subcommands *table, const struct keel_options *global,
			   struct keel_buffer *out)
{
	const struct keel_words all = { 0 };
	struct keel_options head = *global;

	head.manual_section = 0; /* the footer names the page */
	keel_options_help(&head, out);
	rows_list(table, all, out);
	keel_buffer_puts(out, "\nExit status: ");
	keel_help_wrap(out, table->statuses, strlen("Exit status: "));
	footer_append(table, all, out);
}

void keel_subcommands_help_group(const struct keel_subcommands *table, struct keel_words group, struct keel_buffer *out)
{
	keel_buffer_printf(out, "Usage: %s [OPTION]...", table->global->program);
	keel_words_append(group, out);
	keel_buffer_puts(out, " COMMAND [ARGUMENT]...\n");
	rows_list(table, group, out);
	footer_append(table, group, out);
}
