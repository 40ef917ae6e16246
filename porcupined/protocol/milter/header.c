// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/protocol/milter/header.h"

#include <errno.h>
#include <strings.h>

#define NAME_MAX_LEN 255 /* of an authserv-id */

struct row {
	uint32_t offset, len; /* in text, with the last CRLF */
	uint32_t name_len;
	enum milter_origin origin;
};

static struct row *header_rows(const struct milter_header *header)
{
	return (struct row *)(void *)header->rows.data;
}

size_t milter_header_count(const struct milter_header *header)
{
	return header->rows.len / sizeof(struct row);
}

int milter_header_parse(struct milter_header *header, const void *data, size_t n)
{
	struct message_field field;
	struct keel_cursor c;

	if (n > MILTER_HEADER_MAX)
		return -E2BIG;
	keel_cursor_init(&c, data, n);
	while (message_field_next(&c, &field)) {
		const size_t count = milter_header_count(header);
		struct row row = { .offset = (uint32_t)header->text.len,
				   .name_len = (uint32_t)field.name.len,
				   .origin = !field.name.len ? MILTER_ORIGIN_STRAY
					     : count         ? MILTER_ORIGIN_SENDER
							     : MILTER_ORIGIN_OWN };

		keel_buffer_append(&header->text, field.lines.at, field.lines.len);
		if (field.lines.at[field.lines.len - 1] != '\n')
			keel_buffer_puts(&header->text, "\r\n");
		row.len = (uint32_t)header->text.len - row.offset;
		if (count && !row.name_len && header_rows(header)[count - 1].origin == MILTER_ORIGIN_STRAY)
			header_rows(header)[count - 1].len += row.len;
		else if (count == MILTER_FIELDS_MAX)
			return -E2BIG;
		else
			keel_buffer_append(&header->rows, &row, sizeof(row));
	}
	return header->text.failed ?: header->rows.failed;
}

int milter_header_copy(struct milter_header *to, const struct milter_header *from)
{
	to->changed = from->changed;
	return keel_buffer_append(&to->text, from->text.data, from->text.len)
		       ?: keel_buffer_append(&to->rows, from->rows.data, from->rows.len);
}

void milter_header_free(struct milter_header *header)
{
	keel_buffer_free(&header->text);
	keel_buffer_free(&header->rows);
	header->changed = false;
}

enum milter_origin milter_header_get(const struct milter_header *header, size_t position, struct message_field *field)
{
	const struct row *row = &header_rows(header)[position];
	struct keel_cursor c;

	*field = (struct message_field){ .lines = { header->text.data + row->offset, row->len } };
	keel_cursor_init(&c, field->lines.at, field->lines.len);
	if (row->origin != MILTER_ORIGIN_STRAY)
		message_field_next(&c, field);
	return row->origin;
}

int milter_header_write(const struct milter_header *header, struct keel_buffer *out)
{
	const struct row *rows = header_rows(header);

	for (size_t i = 0; i < milter_header_count(header); i++)
		keel_buffer_append(out, header->text.data + rows[i].offset, rows[i].len);
	return out->failed;
}

/* ---- edits ---- */

static bool row_is_named(const struct milter_header *header, const struct row *row, const char *name)
{
	return row->name_len &&
	       message_text_is((struct message_text){ header->text.data + row->offset, row->name_len }, name);
}

static bool name_is_valid(const char *name)
{
	for (const char *at = name; *at; at++)
		if (*at <= ' ' || *at > '~' || *at == ':')
			return false;
	return *name;
}

/* A blank line would end the header, and one that is not indented would begin another field. */
static void value_append(struct keel_buffer *out, const char *value)
{
	for (const char *at = value; *at; at += strspn(at, "\r\n")) {
		const size_t len = strcspn(at, "\r\n"), indent = strspn(at, " \t");

		if (at != value && indent < len)
			keel_buffer_puts(out, indent ? "\r\n" : "\r\n\t");
		if (at == value || indent < len)
			keel_buffer_append(out, at, len);
		at += len;
	}
}

static int row_make(struct milter_header *header, const char *name, const char *value, bool space, struct row *row)
{
	const size_t offset = header->text.len;

	if (!name_is_valid(name))
		return -EINVAL;
	keel_buffer_puts(&header->text, name);
	keel_buffer_puts(&header->text, space ? ": " : ":");
	value_append(&header->text, value);
	if (keel_buffer_puts(&header->text, "\r\n"))
		return header->text.failed;
	if (header->text.len > (size_t)2 * MILTER_HEADER_MAX)
		return -E2BIG;
	*row = (struct row){ (uint32_t)offset, (uint32_t)(header->text.len - offset), (uint32_t)strlen(name),
			     MILTER_ORIGIN_FILTER };
	header->changed = true;
	return 0;
}

static void row_remove(struct milter_header *header, size_t position)
{
	struct row *row = &header_rows(header)[position];

	memmove(row, row + 1, (milter_header_count(header) - position - 1) * sizeof(*row));
	header->rows.len -= sizeof(*row);
	header->changed = true;
}

int milter_header_insert(struct milter_header *header, uint32_t index, const char *name, const char *value, bool space)
{
	const size_t count = milter_header_count(header);
	size_t position = 0;
	struct row row, *rows;
	int ret = count >= (size_t)2 * MILTER_FIELDS_MAX ? -E2BIG : row_make(header, name, value, space, &row);

	if (!ret)
		ret = keel_buffer_append(&header->rows, &row, sizeof(row));
	if (ret)
		return ret;
	rows = header_rows(header);
	/* Many readers take a stray line for the beginning of the body, so a new field goes in front of it. */
	while (position < count && position < index && rows[position].origin != MILTER_ORIGIN_STRAY)
		position++;
	memmove(rows + position + 1, rows + position, (count - position) * sizeof(row));
	rows[position] = row;
	return 0;
}

int milter_header_change(struct milter_header *header, uint32_t index, const char *name, const char *value, bool space)
{
	struct row *rows = header_rows(header);
	uint32_t seen = 0;

	for (size_t i = 0; i < milter_header_count(header); i++) {
		if (rows[i].origin == MILTER_ORIGIN_OWN || !row_is_named(header, &rows[i], name) || ++seen < index)
			continue;
		if (*value)
			return row_make(header, name, value, space, &rows[i]);
		row_remove(header, i);
		return 0;
	}
	return *value ? milter_header_insert(header, UINT32_MAX, name, value, space) : 0;
}

void milter_header_remove_named(struct milter_header *header, const char *name)
{
	for (size_t i = milter_header_count(header); i--;)
		if (header_rows(header)[i].origin == MILTER_ORIGIN_SENDER &&
		    row_is_named(header, &header_rows(header)[i], name))
			row_remove(header, i);
}

void milter_header_remove_strays(struct milter_header *header)
{
	for (size_t i = milter_header_count(header); i--;)
		if (header_rows(header)[i].origin == MILTER_ORIGIN_STRAY)
			row_remove(header, i);
}

/* ---- verdicts ---- */

static bool value_first_word(struct message_text value, struct message_token *token)
{
	struct keel_cursor c;

	keel_cursor_init(&c, value.at, value.len);
	while (message_token_next(&c, token))
		if (token->kind != MESSAGE_TOKEN_COMMENT)
			return true;
	return false;
}

/* Reads the authserv-id as the most lenient parser would: unquoted, up to a slash, and without a final dot. */
static bool results_read_name(struct message_text value, char name[NAME_MAX_LEN + 1])
{
	struct message_token token;
	size_t len = 0;

	if (!value_first_word(value, &token))
		return false;
	for (size_t i = 0; i < token.text.len && token.text.at[i] != '/' && len < NAME_MAX_LEN; i++)
		if (token.text.at[i] > ' ' && token.text.at[i] != '\\')
			name[len++] = (char)token.text.at[i];
	len -= len && name[len - 1] == '.';
	name[len] = '\0';
	return len;
}

static bool milter_field_has_results(const struct message_field *field, bool (*is_ours)(const char *name, void *arg),
				     void *arg)
{
	char name[NAME_MAX_LEN + 1];

	return message_text_is(field->name, "Authentication-Results") && results_read_name(field->value, name) &&
	       is_ours(name, arg);
}

void milter_header_remove_results(struct milter_header *header, bool (*is_ours)(const char *name, void *arg), void *arg)
{
	struct message_field field;

	for (size_t i = milter_header_count(header); i--;)
		if (milter_header_get(header, i, &field) == MILTER_ORIGIN_SENDER &&
		    milter_field_has_results(&field, is_ours, arg))
			row_remove(header, i);
}

bool milter_header_is_spam(const struct milter_header *header)
{
	struct message_field field;
	struct message_token token;

	for (size_t i = 0; i < milter_header_count(header); i++)
		if (milter_header_get(header, i, &field) == MILTER_ORIGIN_FILTER &&
		    (message_text_is(field.name, "X-Spam") || message_text_is(field.name, "X-Spam-Flag")) &&
		    value_first_word(field.value, &token) && message_text_is(token.text, "yes"))
			return true;
	return false;
}
