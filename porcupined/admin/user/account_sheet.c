// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/user/account_sheet.h"

#include <ctype.h>
#include <errno.h>
#include <fnmatch.h>
#include <strings.h>

#include "porcupined/node/command/pasted.h"
#include "porcupined/admin/person/person.h"
#include "porcupined/admin/user/sheet.h"
#include "porcupined/admin/verb.h"
#include "tools/lib/keel/cleanup.h"

#define TITLE_ROWS_MAX 20

/* Of the first three, the first that a file has is the address: beside "Email", "Address" is the postal one. */
enum column {
	EMAIL,
	ADDRESS,
	LOGIN,
	FULL_NAME,
	NAME,
	GIVEN_NAME,
	FAMILY_NAME,
	PASSWORD,
	QUOTA,
	STATUS,
	ENABLED,
	SUSPENDED,
	COLUMNS,
};

/* Patterns for a heading's words, folded and joined. */
static const char *const titles[COLUMNS] = {
	[EMAIL] = "@(?(primary)?(e)mail?(address|adresse)|courriel|adresse?(e)mail|correo?(electronico))?(required)",
	[ADDRESS] = "@(address|adresse|account|mailbox)",
	[LOGIN] = "@(user?(name|principalname)|login|benutzername)",
	[FULL_NAME] = "@(display|full|real|anzeige)name",
	[NAME] = "@(name|nom)",
	[GIVEN_NAME] = "@(@(first|given|vor)name|prenom)?(required)",
	[FAMILY_NAME] = "@(last|family|sur|nach)name?(required)",
	[PASSWORD] = "@(?(initial)password|passwort|kennwort|motdepasse)?(required)",
	[QUOTA] = "quota?(in)?(bytes|[kmgt]?(i)b)",
	[STATUS] = "?(account|user)@(status|statut)?(readonly)",
	[ENABLED] = "?(account|is)@(enabled|active|aktiv|actif)",
	[SUSPENDED] = "@(?(account|is)@(suspended|disabled|blocked|gesperrt)|blockcredential)",
};

/* Patterns for cells, in any case. */
#define CELL_YES "@(true|yes|y|x|1|wahr|ja|vrai|oui)"
#define CELL_NO "@(false|no|n|0|falsch|nein|faux|non)"
#define CELL_ACTIVE "@(active|enabled|aktiv|actif)"
#define CELL_SUSPENDED "@(suspend|archiv|disabled|deactivated|?(b)locked|ina[ck]ti[fv]|gesperrt|deaktiviert)*"
#define CELL_PLACEHOLDER \
	"?([[<(#])@(n?([/.])a?(.)|none|null|empty|not set|unknown|unchanged|hidden|redacted|tbd)?([]>)])"
#define CELL_WORD_MAX 64 /* bytes; the time of an extended pattern grows faster than its text */

struct reader {
	struct sheet sheet;
	size_t places[COLUMNS]; /* 1 + the index of the cell; 0: the file lacks the column */
	size_t known, width;    /* columns of the heading */
	enum column address, repeated;
	char unit;       /* of a quota that has none, or '\0' */
	bool is_guessed; /* the encoding */
	bool has_unknown_status;
	unsigned lines[2]; /* the first with a bare user name, and with an address */
	const char *domain;
	json_t *rows, *notes;
	struct keel_buffer *error;
};

static void reader_exit(struct reader *reader)
{
	sheet_exit(&reader->sheet);
}

/* ---- the heading ---- */

static enum column title_parse(const char *title, char *unit)
{
	char words[DISPLAY_WORDS_SIZE], joined[DISPLAY_WORDS_SIZE], *end = joined;
	enum column column = 0;

	person_name_fold(title, words);
	for (const char *at = words; *at; at++)
		if (*at != ' ')
			*end++ = *at;
	*end = '\0';
	while (column < COLUMNS && fnmatch(titles[column], joined, FNM_EXTMATCH))
		column++;
	if (column == QUOTA)
		*unit = (char)toupper((uint8_t) * (joined + strlen("quota") + strspn(joined + strlen("quota"), "in")));
	return column;
}

static bool row_is_comment(const struct sheet *sheet)
{
	return sheet->n && sheet->cells[0][0] == '#' && sheet->cells[0][1] && !isdigit((uint8_t)sheet->cells[0][1]);
}

/* Returns whether the sheet's row is a heading. A line of a passwd-file has a colon or an at sign in its first cell. */
static bool heading_take(struct reader *reader)
{
	const struct sheet *sheet = &reader->sheet;

	memset(reader->places, 0, sizeof(reader->places));
	reader->known = 0;
	reader->width = sheet->n;
	reader->repeated = COLUMNS;
	if (!sheet->n || row_is_comment(sheet) || strpbrk(sheet->cells[0], ":@"))
		return false;
	for (size_t i = 0; i < sheet->n; i++) {
		const enum column column = title_parse(sheet->cells[i], &reader->unit);

		if (column == COLUMNS)
			continue;
		if (reader->places[column])
			reader->repeated = column;
		reader->places[column] = i + 1;
		reader->known++;
	}
	for (reader->address = EMAIL; reader->address <= LOGIN; reader->address++)
		if (reader->places[reader->address])
			return true;
	return false;
}

/* Leaves the sheet at the heading. Returns the number of its known columns, or 0 without one. */
static size_t heading_find(struct reader *reader, const char *text, char separator)
{
	sheet_exit(&reader->sheet);
	reader->sheet = (struct sheet){ text, separator };
	for (unsigned row = 0; row < TITLE_ROWS_MAX && sheet_next(&reader->sheet) > 0; row++)
		if (heading_take(reader))
			return reader->known;
	return 0;
}

static bool column_is_used(const struct reader *reader, size_t place)
{
	for (enum column column = FULL_NAME; column < COLUMNS; column++)
		if (reader->places[column] == place)
			return true;
	return reader->places[reader->address] == place;
}

static int heading_read(struct reader *reader, const char *text)
{
	const struct sheet *sheet = &reader->sheet;
	size_t most = 0;
	char best = ',';

	for (const char *separator = SHEET_SEPARATORS; *separator; separator++) {
		const size_t known = heading_find(reader, text, *separator);

		if (known > most) {
			most = known;
			best = *separator;
		}
	}
	if (!heading_find(reader, text, best))
		return -ENOMSG;
	if (reader->repeated < COLUMNS)
		return admin_say(reader->error, -EINVAL, "line %u: \"%s\" repeats an earlier column: remove one",
				 sheet->line, sheet->cells[reader->places[reader->repeated] - 1]);
	if (memchr(text, '@', (size_t)(sheet->at - text)))
		json_array_append_new(reader->notes,
				      json_sprintf("the addresses above line %u are ignored", sheet->line + 1));
	for (size_t i = 0; i < sheet->n; i++)
		if (*sheet->cells[i] && !column_is_used(reader, i + 1))
			json_array_append_new(reader->notes,
					      json_sprintf("the column \"%s\" is ignored", sheet->cells[i]));
	return 0;
}

/* ---- rows: a refusal never quotes the password ---- */

static char *cell_get(const struct reader *reader, enum column column)
{
	static char none[] = "";
	const size_t place = reader->places[column];

	return place && place <= reader->sheet.n ? reader->sheet.cells[place - 1] : none;
}

static int row_refuse(const struct reader *reader, const char *cause, const char *value)
{
	return admin_say(reader->error, -EINVAL, "line %u: %s%s%s", reader->sheet.line, value, *value ? " " : "",
			 cause);
}

static bool text_is_unsure(const struct reader *reader, const char *text)
{
	while (*text && !(*text & 0x80))
		text++;
	return *text && reader->is_guessed;
}

/* A file has addresses or bare user names, not both, so that a row such as "Total" becomes no account. */
static int address_take_cell(struct reader *reader, json_t *request)
{
	char *cell = cell_get(reader, reader->address);
	const char *text = *cell ? pasted_address(cell) : cell;
	const bool is_full = strchr(text, '@') != NULL;

	if (!*text)
		return row_refuse(reader, "the row has no address", "");
	if (text_is_unsure(reader, text))
		return row_refuse(reader, "is not ASCII, and the file is not UTF-8: save it as CSV UTF-8", text);
	if (strpbrk(text, " \t\n,;<>") || strchr(text, '@') != strrchr(text, '@') || strchr(text, '+'))
		return row_refuse(reader, "is not one address without spaces and +, such as name@example.org", text);
	if (!is_full && !reader->domain)
		return row_refuse(reader, "is not an address; for bare user names, give a domain", text);
	reader->lines[is_full] = reader->sheet.line;
	if (reader->lines[!is_full])
		return admin_say(reader->error, -EINVAL,
				 "line %u has a bare user name and line %u an address: use one form", reader->lines[0],
				 reader->lines[1]);
	json_object_set_new(request, "address",
			    is_full ? json_string(text) : json_sprintf("%s@%s", text, reader->domain));
	return 0;
}

/* Beside a given name alone, "Name" is the family's. */
static void name_take(const struct reader *reader, json_t *request)
{
	const bool is_family = reader->places[GIVEN_NAME] && !reader->places[FAMILY_NAME];
	const char *whole = cell_get(reader, FULL_NAME), *given = cell_get(reader, GIVEN_NAME);
	const char *family = cell_get(reader, is_family ? NAME : FAMILY_NAME);

	if (!*whole && !is_family)
		whole = cell_get(reader, NAME);
	if (*whole)
		json_object_set_new(request, "name", json_string(whole));
	else if (*given || *family)
		json_object_set_new(request, "name", json_sprintf("%s %s", given, family));
}

static bool cell_matches(const char *cell, const char *pattern)
{
	return strlen(cell) <= CELL_WORD_MAX && !fnmatch(pattern, cell, FNM_EXTMATCH | FNM_CASEFOLD);
}

static bool cell_has_only(const char *cell, const char *bytes)
{
	return !cell[strspn(cell, bytes)];
}

static int password_take(const struct reader *reader, json_t *request)
{
	const char *password = cell_get(reader, PASSWORD);

	/* An export masks the passwords that it cannot reveal. */
	if (cell_has_only(password, "*•●")) {
		json_object_set_new(request, "no_login", json_true());
		return 0;
	}
	if (cell_has_only(password, "-–—_.?#xX") || cell_matches(password, CELL_PLACEHOLDER))
		return row_refuse(reader, "the password is a placeholder: for no password, leave the cell empty", "");
	if (text_is_unsure(reader, password))
		return row_refuse(reader, "the password is not ASCII, and the file is not UTF-8: save it as CSV UTF-8",
				  "");
	if (reader->sheet.is_padded[reader->places[PASSWORD] - 1])
		return row_refuse(reader, "the password begins or ends with a space", "");
	if (!fnmatch("@({+([A-Z0-9.-])}?*|$+([a-z0-9])$*$*)", password, FNM_EXTMATCH))
		return row_refuse(reader, "the password is a hash: import hashes from a passwd-file", "");
	if (!fnmatch("[0-9][.,]+([0-9])E[+]+([0-9])", password, FNM_EXTMATCH))
		return row_refuse(reader, "the spreadsheet has rounded the password: format its column as text", "");
	json_object_set_new(request, "password", json_string(password));
	return 0;
}

static int quota_take(const struct reader *reader, json_t *request)
{
	const char *text = cell_get(reader, QUOTA);
	int64_t bytes = MAIL_QUOTA_UNLIMITED;

	if (!*text || !strcasecmp(text, "default"))
		return 0;
	if (strcasecmp(text, "unlimited") != 0 && !pasted_size(text, reader->unit, &bytes))
		return row_refuse(
			reader,
			"is not a quota: write 500 MB, 1.5 GB, default or unlimited, or name the unit in the heading, "
			"as in \"Quota (MB)\"",
			text);
	json_object_set_new(request, "quota", json_integer(bytes));
	return 0;
}

/* A staff list may use these headings for something else, such as "Part time", so an unknown value is not an error. */
static bool status_take(struct reader *reader)
{
	bool is_suspended = false;

	for (enum column column = STATUS; column <= SUSPENDED; column++) {
		const char *cell = cell_get(reader, column);
		const char *open = column == SUSPENDED ? CELL_NO : CELL_YES;
		const char *closed = column == SUSPENDED ? CELL_YES : CELL_NO;

		if (!*cell || cell_matches(cell, CELL_ACTIVE) || cell_matches(cell, open))
			continue;
		if (cell_matches(cell, CELL_SUSPENDED) || cell_matches(cell, closed)) {
			is_suspended = true;
		} else if (!reader->has_unknown_status) {
			reader->has_unknown_status = true;
			json_array_append_new(
				reader->notes,
				json_sprintf("line %u: an unknown status, such as \"%s\", suspends no account",
					     reader->sheet.line, cell));
		}
	}
	return is_suspended;
}

/* Files that were joined repeat their heading. */
static bool row_is_heading(const struct reader *reader)
{
	char unit;

	return reader->known > 1 && title_parse(cell_get(reader, reader->address), &unit) == reader->address &&
	       !strchr(cell_get(reader, reader->address), '@') && !reader->lines[0];
}

static int row_take(struct reader *reader)
{
	const struct sheet *sheet = &reader->sheet;
	json_auto_t *request = json_object();
	json_t *row;
	int ret;

	if (row_is_comment(sheet) && (sheet->n > 1 || strchr(sheet->cells[0], '@')))
		json_array_append_new(reader->notes,
				      json_sprintf("line %u begins with #, and is ignored", sheet->line));
	if (!sheet->n || row_is_comment(sheet) || row_is_heading(reader))
		return 0;
	if (sheet->n > reader->width)
		return row_refuse(reader,
				  "the row has more cells than the heading: quote a cell that contains the separator",
				  "");
	for (size_t i = 0; i < sheet->n; i++)
		if (column_is_used(reader, i + 1) && strchr(sheet->cells[i], '\n'))
			return row_refuse(reader, "a cell has several lines: a quote may not be closed", "");
	if (json_array_size(reader->rows) == ACCOUNT_SHEET_ROWS_MAX)
		return admin_say(reader->error, -E2BIG, "the file has more than %d accounts: split it",
				 ACCOUNT_SHEET_ROWS_MAX);
	name_take(reader, request);
	ret = address_take_cell(reader, request);
	if (!ret)
		ret = password_take(reader, request);
	if (!ret)
		ret = quota_take(reader, request);
	if (ret)
		return ret;
	row = json_pack("{s:i, s:O, s:b}", "line", sheet->line, "request", request, "suspended", status_take(reader));
	return json_array_append_new(reader->rows, row) ? -ENOMEM : 0;
}

static int rows_read(struct reader *reader)
{
	int ret;

	while ((ret = sheet_next(&reader->sheet)) > 0) {
		ret = row_take(reader);
		if (ret)
			return ret;
	}
	if (ret == -EINVAL)
		return row_refuse(reader, "a quote is not closed at the end of its cell", "");
	if (ret == -E2BIG)
		return row_refuse(reader, "the row has more cells than the heading", "");
	return ret;
}

int account_sheet_parse(const void *data, size_t n, const char *domain, json_t *rows, json_t *notes,
			struct keel_buffer *error)
{
	KEEL_CLEANUP(reader_exit)
	struct reader reader = { .domain = domain, .rows = rows, .notes = notes, .error = error };
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	int ret = sheet_decode(data, n, &text, &reader.is_guessed);

	if (ret)
		return ret == -EILSEQ ? -ENOMSG : ret;
	ret = heading_read(&reader, keel_buffer_text(&text));
	if (ret)
		return ret;
	if (reader.is_guessed)
		json_array_append_new(
			notes, json_string("the file is not UTF-8, and was read as Windows-1252: check the names"));
	return rows_read(&reader);
}
