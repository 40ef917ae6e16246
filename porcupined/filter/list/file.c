// SPDX-License-Identifier: GPL-2.0-or-later
/* Files of addresses, as editors, address books and spreadsheets save them. */
#include <strings.h>

#include "porcupined/filter/list/list.h"

#define SEPARATORS " \t\f,;"
#define DELIMITERS SEPARATORS "\n\"()<>"
#define NO_BREAK_SPACE "\xc2\xa0"

struct span {
	const char *at, *end;
};

struct file {
	list_file_visitor *visit;
	void *arg;
	size_t line;
	bool started, table; /* an address has come; a heading with several columns has */
	struct span title;   /* a row that is an error unless a heading follows */
	size_t title_line;
	/* Of the heading. */
	char separator[2];
	struct span heading;
	size_t names;       /* cells that are not empty */
	const char *marker; /* the word that marks a column of addresses */
};

static bool span_starts(struct span span, const char *word)
{
	return (size_t)(span.end - span.at) >= strlen(word) && !strncasecmp(span.at, word, strlen(word));
}

static bool span_has(struct span span, const char *word)
{
	while (span.at < span.end && !span_starts(span, word))
		span.at++;
	return span.at < span.end;
}

/* Returns the first of the characters that is outside double quotes, or the end. Quotes begin only with a cell. */
static const char *span_find(struct span span, const char *characters)
{
	char previous = ',';

	for (bool quoted = false; span.at < span.end; previous = *span.at++) {
		if (!quoted && *span.at && strchr(characters, *span.at))
			break;
		if (*span.at == '"')
			quoted = !quoted && strchr(",;\t\"", previous);
	}
	return span.at;
}

/* Returns the length of the delimiter that the span starts with, or 0. */
static size_t delimiter_length(struct span span, const char *characters)
{
	return *span.at && strchr(characters, *span.at) ? 1 : span_starts(span, NO_BREAK_SPACE) ? 2 : 0;
}

static struct span span_skip(struct span span, const char *characters)
{
	while (span.at < span.end && delimiter_length(span, characters))
		span.at += delimiter_length(span, characters);
	return span;
}

/* Takes the next word that has an '@'. A quoted local-part stays in it, so that it is refused and not cut. */
static bool address_next(struct span *cell, struct span *word)
{
	for (*cell = span_skip(*cell, DELIMITERS); cell->at < cell->end; *cell = span_skip(*cell, DELIMITERS)) {
		word->at = cell->at;
		while (cell->at < cell->end && (!delimiter_length(*cell, DELIMITERS) || span_starts(*cell, "\"@")))
			cell->at++;
		word->end = cell->at;
		if (word->end - word->at > 2 && *word->at == '\'' && word->end[-1] == '\'')
			*word = (struct span){ word->at + 1, word->end - 1 };
		if (span_starts(*word, "mailto:"))
			word->at += strlen("mailto:");
		if (span_has(*word, "@"))
			return true;
	}
	return false;
}

/* In "NAME <ADDRESS>", the name may look like an address. */
static struct span cell_narrow(struct span cell)
{
	const char *angle = memchr(cell.at, '<', (size_t)(cell.end - cell.at));

	return angle && span_has((struct span){ angle, cell.end }, "@") ? (struct span){ angle, cell.end } : cell;
}

static int span_visit(const struct file *file, struct span span, size_t line)
{
	return file->visit(span.at, (size_t)(span.end - span.at), line, file->arg);
}

/* ---- tables ---- */

/* Takes the next cell from rest, whose start is NULL after the last one. */
static bool cell_next(const struct file *file, struct span *rest, struct span *cell)
{
	if (!rest->at)
		return false;
	*cell = (struct span){ rest->at, span_find(*rest, file->separator) };
	rest->at = cell->end < rest->end ? cell->end + 1 : NULL;
	return true;
}

static bool cell_is_empty(struct span cell)
{
	return span_skip(cell, SEPARATORS "\"").at == cell.end;
}

/* Address books have columns such as "E-mail 1 - Label" and "E-mail Display Name" beside that of the address. */
static bool column_has_addresses(struct span name, const char *marker)
{
	static const char *const others[] = { "label", "type", "display", "mailing", "status", "format", "opt-" };

	for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++)
		if (span_has(name, others[i]))
			return false;
	return span_has(name, marker);
}

static char separator_guess(struct span row)
{
	size_t most = 0;
	char best = ',';

	for (const char *separator = "\t;,"; *separator; separator++) {
		const char set[] = { *separator, '\0' };
		size_t count = 0;

		for (struct span rest = row; (rest.at = span_find(rest, set)) < rest.end; rest.at++)
			count++;
		if (count > most) {
			most = count;
			best = *separator;
		}
	}
	return best;
}

static void heading_take(struct file *file, struct span row)
{
	struct span cell;

	file->heading = row;
	file->separator[0] = separator_guess(row);
	file->names = 0;
	file->marker = "dress";
	while (cell_next(file, &row, &cell)) {
		file->names += !cell_is_empty(cell);
		/* Beside a column of e-mail addresses, "Address" is the postal one. */
		if (column_has_addresses(cell, "mail") || column_has_addresses(cell, "courriel"))
			file->marker = span_has(cell, "mail") ? "mail" : "courriel";
	}
}

/* Visits the first address in the columns of addresses, or else their first text, or else an empty text. */
static int table_row_parse(const struct file *file, struct span row)
{
	struct span names = file->heading, text = { row.at, row.at }, name, cell, word;

	while (cell_next(file, &names, &name) && cell_next(file, &row, &cell)) {
		struct span rest = cell_narrow(cell);

		if (!column_has_addresses(name, file->marker) || cell_is_empty(cell))
			continue;
		if (address_next(&rest, &word))
			return span_visit(file, word, file->line);
		if (text.at == text.end)
			text = cell;
	}
	return span_visit(file, text, file->line);
}

/* ---- rows ---- */

/* Takes a row in front of the first address: a heading, or a title if a heading follows. */
static void preamble_take(struct file *file, struct span row)
{
	const bool columns = span_find(row, ",;\t") < row.end;
	const bool marked = span_has(row, "mail") || span_has(row, "dress") || span_has(row, "courriel");

	if (marked && (columns || !span_has(row, "."))) {
		file->table = columns;
		file->title_line = 0;
		heading_take(file, row);
	} else if (!file->title_line) {
		file->title = row;
		file->title_line = file->line;
	}
}

/* A heading with one name may be a title that a spreadsheet has padded with separators. */
static bool heading_is_final(const struct file *file)
{
	struct span names = file->heading, name;

	while (file->table && file->names > 1 && cell_next(file, &names, &name))
		if (column_has_addresses(name, file->marker))
			return true;
	return false;
}

static int preamble_end(struct file *file)
{
	const bool stray = !file->started && file->title_line;

	file->started = true;
	return stray ? span_visit(file, file->title, file->title_line) : 0;
}

static int row_parse(struct file *file, struct span row)
{
	const struct span whole = row;
	struct span word, rest;
	bool found = false;
	int ret;

	row = span_skip(row, SEPARATORS);
	if (span_skip(row, SEPARATORS "\"").at == row.end || *row.at == '#' || span_starts(row, "sep="))
		return 0;
	if (!file->started && !span_has(row, "@") && !heading_is_final(file)) {
		preamble_take(file, whole);
		return 0;
	}
	ret = preamble_end(file);
	if (!ret && heading_is_final(file))
		return table_row_parse(file, whole);
	if (!file->table)
		for (const char *at = row.at + 1; at < row.end; at++)
			if (*at == '#' && (at[-1] == ' ' || at[-1] == '\t') &&
			    span_has((struct span){ row.at, at }, "@"))
				row.end = at;
	for (rest = row; !ret && rest.at < rest.end; rest = span_skip(rest, SEPARATORS)) {
		const char *end = span_find(rest, ",;\t");
		struct span cell = cell_narrow((struct span){ rest.at, end });

		while (!ret && !(found && file->table) && address_next(&cell, &word)) {
			ret = span_visit(file, word, file->line);
			found = true;
		}
		rest.at = end;
	}
	return ret || found ? ret : span_visit(file, row, file->line);
}

int list_file_parse(const char *text, size_t n, list_file_visitor *visit, void *arg)
{
	struct file file = { visit, arg, .line = 1 };
	int ret = 0;

	for (size_t at = 0; !ret && at < n; at++) {
		struct span row = { text + at, text + n };
		const char *end = file.table ? span_find(row, "\n") : row.end;

		/* A quoted cell of a table may have several lines, but an unclosed quote must not swallow the file. */
		if (end == row.end)
			end = memchr(row.at, '\n', n - at);
		row.end = end ? end : row.end;
		ret = row_parse(&file, row);
		for (file.line++; text + at < row.end; at++)
			file.line += text[at] == '\n';
	}
	return ret ? ret : preamble_end(&file);
}
