// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/view/csv.h"

#include <time.h>

#include "porcupined/front/web/view/value.h"

static void cell_append(struct keel_buffer *out, const char *text, bool is_last)
{
	const char first = text[strspn(text, " \t\r\n")];

	keel_buffer_putc(out, '"');
	/* A spreadsheet would run the cell as a formula, even in quotes. */
	if (first && strchr("=+-@", first))
		keel_buffer_putc(out, '\'');
	for (; *text; text++) {
		if (*text == '"')
			keel_buffer_putc(out, '"');
		keel_buffer_putc(out, (uint8_t)*text);
	}
	keel_buffer_puts(out, is_last ? "\"\r\n" : "\",");
}

void csv_header_append(struct keel_buffer *out, const struct view_column *columns)
{
	/* Excel recognizes UTF-8 only by its byte order mark. */
	keel_buffer_puts(out, "\xef\xbb\xbf");
	for (const struct view_column *column = columns; column->label; column++)
		cell_append(out, column->label, !column[1].label);
}

static void time_format(struct keel_buffer *out, time_t seconds)
{
	struct tm fields;
	char text[64];

	if (seconds && gmtime_r(&seconds, &fields) && strftime(text, sizeof(text), "%FT%TZ", &fields))
		keel_buffer_puts(out, text);
}

void csv_row_append(struct keel_buffer *out, const struct view_column *columns, const json_t *row)
{
	for (const struct view_column *column = columns; column->label; column++) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
		const json_t *value = value_get(row, column->key);

		if (column->cell == VIEW_CELL_TIME && json_is_number(value))
			time_format(&text, (time_t)json_number_value(value));
		else
			value_format(&text, value, ", ");
		if (text.failed)
			out->failed = text.failed;
		cell_append(out, value_text(&text), !column[1].label);
	}
}
