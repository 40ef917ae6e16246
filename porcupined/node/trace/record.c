// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/trace/record.h"

#include <string.h>
#include <strings.h>

#include "tools/lib/keel/log.h"

enum { COLUMN_TIME, COLUMN_KIND, COLUMN_FIELDS, COLUMNS = COLUMN_FIELDS + TRACE_FIELD_COUNT };

struct column {
	const char *text;
	size_t len;
};

static const struct {
	const char *name;
	bool compared;
} fields[] = {
#define X(member, key, compared) { #member, compared },
	TRACE_FIELDS(X)
#undef X
};

static size_t column_format(char *at, const char *value)
{
	*at = '\t';
	return 1 + (value ? keel_log_escape(at + 1, TRACE_VALUE_SIZE, value) : 0);
}

size_t trace_record_format(char record[TRACE_RECORD_MAX], uint64_t time, const struct trace_event *event)
{
	size_t len = (size_t)sprintf(record, "%llu", (unsigned long long)time);

	len += column_format(record + len, event->kind);
#define X(member, key, compared) len += column_format(record + len, event->member);
	TRACE_FIELDS(X)
#undef X
	record[len] = '\n';
	return len + 1;
}

/* Columns that a later version appends are ignored; those that release 0.2.0 lacks are empty. */
static bool record_split(const char *line, size_t len, struct column columns[COLUMNS])
{
	const char *end = line + len;

	for (unsigned i = 0; i < COLUMNS; i++) {
		const char *tab = memchr(line, '\t', (size_t)(end - line));

		columns[i] = (struct column){ line, (size_t)((tab ? tab : end) - line) };
		if (!tab && i < COLUMN_FIELDS + TRACE_FIELD_reason)
			return false;
		line = tab ? tab + 1 : end;
	}
	return true;
}

/* A comment may follow a Message-ID. */
static struct column column_unbracket(struct column column)
{
	const char *end = column.len > 2 && *column.text == '<' ? memchr(column.text + 2, '>', column.len - 2) : NULL;

	return end ? (struct column){ column.text + 1, (size_t)(end - column.text - 1) } : column;
}

void trace_key_init(char key[TRACE_VALUE_SIZE], const char *text)
{
	const struct column bare =
		column_unbracket((struct column){ key, keel_log_escape(key, TRACE_VALUE_SIZE, text) });

	memmove(key, bare.text, bare.len);
	key[bare.len] = '\0';
}

bool trace_record_matches(const char *line, size_t len, const char *key)
{
	const size_t key_len = strlen(key);
	struct column columns[COLUMNS];

	if (!key_len || !record_split(line, len, columns))
		return false;
	for (unsigned i = 0; i < TRACE_FIELD_COUNT; i++) {
		const struct column value = column_unbracket(columns[COLUMN_FIELDS + i]);

		if (fields[i].compared && (value.len == key_len || (*key == '@' && value.len > key_len)) &&
		    !strncasecmp(value.text + value.len - key_len, key, key_len))
			return true;
	}
	return false;
}

static bool column_is_in(struct column column, const char *text)
{
	return column.len && memmem(text, strlen(text), column.text, column.len);
}

bool trace_record_has_ref(const char *line, size_t len, const char *refs)
{
	struct column columns[COLUMNS];

	if (!*refs || !record_split(line, len, columns))
		return false;
	return column_is_in(columns[COLUMN_FIELDS + TRACE_FIELD_account_ref], refs) ||
	       column_is_in(columns[COLUMN_FIELDS + TRACE_FIELD_mailbox_ref], refs);
}

static bool member_set(json_t *object, const char *name, struct column column)
{
	for (size_t i = 0; i < column.len; i++)
		if ((unsigned char)column.text[i] < ' ')
			return false;
	return !column.len || !json_object_set_new(object, name, json_stringn(column.text, column.len));
}

json_t *trace_record_json(const char *line, size_t len)
{
	struct column columns[COLUMNS];
	double microseconds = 0;
	json_t *object;
	bool valid;

	if (!record_split(line, len, columns) || columns[COLUMN_TIME].len > 17)
		return NULL;
	for (size_t i = 0; i < columns[COLUMN_TIME].len; i++) {
		if (line[i] < '0' || line[i] > '9')
			return NULL;
		microseconds = microseconds * 10 + (line[i] - '0');
	}
	object = json_pack("{s:f}", "time", microseconds / 1e6);
	valid = member_set(object, "event", columns[COLUMN_KIND]);
	for (unsigned i = 0; valid && i < TRACE_FIELD_COUNT; i++)
		valid = member_set(object, fields[i].name, columns[COLUMN_FIELDS + i]);
	if (valid)
		return object;
	json_decref(object);
	return NULL;
}
