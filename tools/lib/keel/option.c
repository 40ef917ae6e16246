// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/option.h"

#include <errno.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "tools/lib/keel/number.h"

enum { ADDED_JSON, ADDED_HELP, ADDED_VERSION, ADDED };

static const struct keel_option added[ADDED] = {
	{ "json", 'j', KEEL_OPTION_FLAG, 0, NULL, "Print the result as JSON." },
	{ "help", 'h', KEEL_OPTION_FLAG, 0, NULL, "Show this help." },
	{ "version", 0, KEEL_OPTION_FLAG, 0, NULL, "Show the version." },
};

static const struct keel_option *row_at(const struct keel_options *table, size_t i)
{
	if (i < table->n)
		return &table->rows[i];
	i = i - table->n + (table->json ? ADDED_JSON : ADDED_HELP);
	return i < ADDED ? &added[i] : NULL;
}

static const struct keel_option *find_long(const struct keel_options *table, const char *name, size_t len)
{
	const struct keel_option *row;

	for (size_t i = 0; (row = row_at(table, i)) != NULL; i++)
		if (strlen(row->name) == len && memcmp(row->name, name, len) == 0)
			return row;
	return NULL;
}

static const struct keel_option *find_letter(const struct keel_options *table, char letter)
{
	const struct keel_option *row;

	for (size_t i = 0; (row = row_at(table, i)) != NULL; i++)
		if (row->letter == letter)
			return row;
	return NULL;
}

static int append_string(const char ***list, const char *value)
{
	size_t n = 0;
	const char **grown;

	while (*list && (*list)[n])
		n++;
	grown = realloc(*list, (n + 2) * sizeof(*grown));
	if (!grown)
		return -ENOMEM;
	grown[n] = value;
	grown[n + 1] = NULL;
	*list = grown;
	return 0;
}

static int store(const struct keel_option *row, const char *value, void *out, struct keel_buffer *error)
{
	void *field = (char *)out + row->offset;
	int ret = 0;

	switch (row->type) {
	case KEEL_OPTION_FLAG:
		*(bool *)field = true;
		break;
	case KEEL_OPTION_STRING:
		*(const char **)field = value;
		break;
	case KEEL_OPTION_STRINGS:
		ret = append_string(field, value);
		if (ret)
			keel_buffer_puts(error, "out of memory");
		break;
	case KEEL_OPTION_NUMBER:
		ret = keel_number_parse(value, KEEL_DECIMAL, UINT64_MAX, field);
		if (ret)
			keel_buffer_printf(error, "--%s: \"%s\" is not a number%s", row->name, value,
					   ret == -ERANGE ? " of 64 bits" : "");
		break;
	}
	return ret;
}

/* Moves the words [from, from + n) in front of the operands [to, from). */
static void hoist(char **argv, int to, int from, int n)
{
	for (int i = 0; i < n; i++) {
		char *word = argv[from + i];

		memmove(&argv[to + i + 1], &argv[to + i], (size_t)(from - to) * sizeof(*argv));
		argv[to + i] = word;
	}
}

struct parse {
	const struct keel_options *table;
	int argc;
	char **argv;
	void *out;
	struct keel_buffer *error;
};

/* One row was named. value: from the same word, or NULL. *at: the word after, moved on when the value is there. */
static int take_row(const struct parse *p, const struct keel_option *row, const char *value, int *at)
{
	if (row == &added[ADDED_JSON]) {
		*p->table->json = true;
		return 0;
	}
	if (row == &added[ADDED_HELP]) {
		keel_options_help(p->table, p->error);
		return -ECANCELED;
	}
	if (row == &added[ADDED_VERSION]) {
		keel_buffer_printf(p->error, "%.*s %s (OSNC)\n", (int)strcspn(p->table->program, " "),
				   p->table->program, OSNC_VERSION);
		return -ECANCELED;
	}
	if (row->type != KEEL_OPTION_FLAG && !value) {
		if (*at == p->argc) {
			keel_buffer_printf(p->error, "--%s needs a value: %s", row->name,
					   row->argument ? row->argument : "VALUE");
			return -EINVAL;
		}
		value = p->argv[(*at)++];
	}
	return store(row, value, p->out, p->error);
}

static int take_long(const struct parse *p, const char *word, int *at)
{
	const size_t len = strcspn(word, "=");
	const struct keel_option *row = find_long(p->table, word, len);

	if (!row) {
		keel_buffer_printf(p->error, "unknown option --%.*s", (int)len, word);
		return -EINVAL;
	}
	if (word[len] == '=' && row->type == KEEL_OPTION_FLAG) {
		keel_buffer_printf(p->error, "--%s takes no value", row->name);
		return -EINVAL;
	}
	return take_row(p, row, word[len] == '=' ? word + len + 1 : NULL, at);
}

/* "-vx", "-cFILE" or "-c FILE" */
static int take_letters(const struct parse *p, const char *letters, int *at)
{
	for (; *letters; letters++) {
		const struct keel_option *row = find_letter(p->table, *letters);
		int ret;

		if (!row) {
			keel_buffer_printf(p->error, "unknown option -%c", *letters);
			return -EINVAL;
		}
		if (row->type != KEEL_OPTION_FLAG)
			return take_row(p, row, letters[1] ? letters + 1 : NULL, at);
		ret = take_row(p, row, NULL, at);
		if (ret)
			return ret;
	}
	return 0;
}

void keel_options_free(const struct keel_options *table, void *out)
{
	for (size_t i = 0; i < table->n; i++) {
		const char ***list;

		if (table->rows[i].type != KEEL_OPTION_STRINGS)
			continue;
		list = (void *)((char *)out + table->rows[i].offset);
		free(*list);
		*list = NULL;
	}
}

int keel_options_parse(const struct keel_options *table, int argc, char **argv, void *out, struct keel_buffer *error)
{
	const struct parse p = { table, argc, argv, out, error };
	int operand = 1; /* the first of the operands seen so far, which end at i */
	int ret = 0;

	for (int i = 1; i < argc;) {
		const char *word = argv[i];
		int at = i + 1;
		bool end = false;

		if (word[0] != '-' || !word[1]) {
			if (table->stop_at_first)
				break;
			i++;
			continue;
		}
		if (word[1] != '-')
			ret = take_letters(&p, word + 1, &at);
		else if (word[2])
			ret = take_long(&p, word + 2, &at);
		else
			end = true;
		if (ret)
			goto fail;
		hoist(argv, operand, i, at - i);
		operand += at - i;
		i = at;
		if (end)
			break;
	}
	return operand;
fail:
	keel_options_free(table, out);
	return ret == -ERANGE ? -EINVAL : ret;
}

static size_t help_column(const struct keel_buffer *out)
{
	size_t column = 0;

	while (column < out->len && out->data[out->len - column - 1] != '\n')
		column++;
	return column;
}

/*
 * The length of the text up to the next possible break. There is none before a dash, since the shell's completion
 * takes a line that begins with one for an option.
 */
static size_t help_word_length(const char *text)
{
	size_t len = strcspn(text, " \n");

	while (text[len] == ' ' && text[len + 1] == '-')
		len += 1 + strcspn(text + len + 1, " \n");
	return len;
}

void keel_help_wrap(struct keel_buffer *out, const char *text, size_t indent)
{
	for (;;) {
		const size_t len = help_word_length(text);

		keel_buffer_append(out, text, len);
		text += len;
		if (!*text)
			break;
		if (*text == '\n' || help_column(out) + 1 + help_word_length(text + 1) > KEEL_HELP_COLUMNS)
			keel_buffer_printf(out, "\n%*s", (int)indent, "");
		else
			keel_buffer_putc(out, ' ');
		text++;
	}
	keel_buffer_putc(out, '\n');
}

void keel_help_usage(struct keel_buffer *out, const char *prefix, const struct keel_options *table)
{
	const char *synopsis = table->synopsis ? table->synopsis : "";
	const size_t indent = strlen(prefix) + 5;

	keel_buffer_printf(out, "%s %s [OPTION]...", prefix, table->program);
	if (help_column(out) + 1 + help_word_length(synopsis) > KEEL_HELP_COLUMNS)
		keel_buffer_printf(out, "\n%*s", (int)indent, "");
	else if (*synopsis)
		keel_buffer_putc(out, ' ');
	keel_help_wrap(out, synopsis, indent);
}

void keel_help_manual(struct keel_buffer *out, const struct keel_options *table)
{
	if (table->manual_section)
		keel_buffer_printf(out, "See %.*s(%d) for the full manual.\n", (int)strcspn(table->program, " "),
				   table->program, table->manual_section);
}

static size_t option_width(const struct keel_option *row)
{
	return strlen(row->name) + (row->argument ? 1 + strlen(row->argument) : 0);
}

static void options_list(const struct keel_options *table, struct keel_buffer *out)
{
	const struct keel_option *row;
	size_t widest = 0;

	for (size_t i = 0; (row = row_at(table, i)) != NULL; i++)
		widest = option_width(row) > widest ? option_width(row) : widest;
	for (size_t i = 0; (row = row_at(table, i)) != NULL; i++) {
		const char letter[5] = { '-', row->letter, ',', ' ' };

		keel_buffer_printf(out, "  %s--%s%s%s%*s", row->letter ? letter : "    ", row->name,
				   row->argument ? "=" : "", row->argument ? row->argument : "",
				   (int)(widest - option_width(row) + 2), "");
		keel_help_wrap(out, row->help, help_column(out));
	}
}

static void examples_list(const char *lines, struct keel_buffer *out)
{
	keel_buffer_puts(out, strchr(lines, '\n') ? "\nExamples:\n" : "\nExample:\n");
	while (*lines) {
		const size_t len = strcspn(lines, "\n");

		keel_buffer_printf(out, "  %.*s\n", (int)len, lines);
		lines += len + (lines[len] == '\n');
	}
}

int keel_options_help(const struct keel_options *table, struct keel_buffer *out)
{
	keel_help_usage(out, "Usage:", table);
	if (table->summary)
		keel_help_wrap(out, table->summary, 0);
	if (table->details) {
		keel_buffer_putc(out, '\n');
		keel_help_wrap(out, table->details, 0);
	}
	keel_buffer_puts(out, "\nOptions:\n");
	options_list(table, out);
	if (table->example)
		examples_list(table->example, out);
	if (table->manual_section)
		keel_buffer_putc(out, '\n');
	keel_help_manual(out, table);
	return out->failed;
}
