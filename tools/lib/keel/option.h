/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Command line options as a table that drives parsing and --help. Long options (--name, --name=value, --name value), one-letter
 * forms, "--" ends them. -h/--help and --version are added. For subcommands: parse with stop_at_first, then the verb's own table.
 */
#ifndef KEEL_OPTION_H
#define KEEL_OPTION_H

#include <stdbool.h>
#include <stddef.h>

#include "tools/lib/keel/buffer.h"

enum keel_option_type {
	KEEL_OPTION_FLAG /* bool */,
	KEEL_OPTION_STRING /* const char *, borrowed from argv */,
	KEEL_OPTION_STRINGS /* const char **, NULL-terminated array, owned */,
	KEEL_OPTION_NUMBER /* uint64_t */
};

struct keel_option {
	const char *name; /* without dashes */
	char letter;      /* 0 = none */
	enum keel_option_type type;
	size_t offset;
	const char *argument; /* shown in help: "FILE" */
	const char *help;
};

struct keel_options {
	const char *program;  /* "porcupinectl user" */
	const char *synopsis; /* after the options: "ADDRESS [PASSWORD]" */
	const char *summary;  /* one sentence */
	const struct keel_option *rows;
	size_t n;
	bool stop_at_first;  /* stop at the first word that is no option */
	int manual_section;  /* of the page named after the program's first word; 0: the help names no page */
	const char *details; /* prose below the summary, or NULL */
	const char *example; /* command lines, separated by newlines and not wrapped; or NULL */
	bool *json;          /* not NULL: -j/--json is added, and sets this flag */
};

/* Fills *out (zeroed by the caller). Returns the index of the first operand in argv, whose words are reordered so that options
 * come first (unless stop_at_first); -EINVAL or -ENOMEM with error set (no newline); or -ECANCELED after --help or --version,
 * whose text is in error and belongs on stdout. On failure *out owns nothing. */
int keel_options_parse(const struct keel_options *table, int argc, char **argv, void *out, struct keel_buffer *error);
/* Frees the arrays of KEEL_OPTION_STRINGS rows. */
void keel_options_free(const struct keel_options *table, void *out);
/* Appends the text of --help. 0 or -errno. */
int keel_options_help(const struct keel_options *table, struct keel_buffer *out);

/* The parts of a help text, for keel/subcommand. A failure stays in out->failed. */
#define KEEL_HELP_COLUMNS 80
/*
 * Appends text to the current line, and ends the line. Lines break at newlines and before KEEL_HELP_COLUMNS, and
 * continue at column `indent`.
 */
void keel_help_wrap(struct keel_buffer *out, const char *text, size_t indent);
/* Appends "PREFIX PROGRAM [OPTION]... SYNOPSIS". */
void keel_help_usage(struct keel_buffer *out, const char *prefix, const struct keel_options *table);
/* Appends the line that names the manual page, if the table has one. */
void keel_help_manual(struct keel_buffer *out, const struct keel_options *table);

#endif
