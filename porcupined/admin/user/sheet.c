// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/admin/user/sheet.h"

#include <ctype.h>
#include <errno.h>

#include "porcupined/node/command/pasted.h"

static int quoted_read(struct sheet *sheet)
{
	for (sheet->at++; *sheet->at != '"' || sheet->at[1] == '"'; sheet->at++) {
		if (!*sheet->at)
			return -EINVAL;
		sheet->at += *sheet->at == '"';
		sheet->lines += *sheet->at == '\n';
		keel_buffer_putc(&sheet->text, (uint8_t)*sheet->at);
	}
	sheet->at++;
	return 0;
}

/* A quote has its meaning only at the start of a cell. Text after its end betrays a stray one, which has taken in rows. */
static int cell_read(struct sheet *sheet, size_t index)
{
	const char ends[] = { sheet->separator, '\n', '\0' };
	bool is_quoted, is_padded;
	size_t len;

	sheet->at += strspn(sheet->at, " ");
	is_quoted = *sheet->at == '"';
	is_padded = is_quoted && sheet->at[1] == ' ';
	if (is_quoted && quoted_read(sheet))
		return -EINVAL;
	if (index < SHEET_COLUMNS_MAX)
		sheet->is_padded[index] = is_padded || (is_quoted && sheet->at[-2] == ' ');
	len = strcspn(sheet->at, ends);
	if (is_quoted && strspn(sheet->at, " \t") < len)
		return -EINVAL;
	keel_buffer_append(&sheet->text, sheet->at, len);
	sheet->at += len;
	return keel_buffer_putc(&sheet->text, '\0');
}

/* Empty cells beyond the limit are dropped: a spreadsheet pads each row to its widest. */
static int cells_split(struct sheet *sheet)
{
	char *const end = (char *)sheet->text.data + sheet->text.len;

	for (char *cell = (char *)sheet->text.data, *next; cell < end; cell = next) {
		next = cell + strlen(cell) + 1;
		if (sheet->n < SHEET_COLUMNS_MAX)
			sheet->cells[sheet->n++] = pasted_trim(cell);
		else if (*cell)
			return -E2BIG;
	}
	while (sheet->n && !*sheet->cells[sheet->n - 1])
		sheet->n--;
	return 1;
}

int sheet_next(struct sheet *sheet)
{
	int ret;

	keel_buffer_clear(&sheet->text);
	sheet->n = 0;
	sheet->line = ++sheet->lines;
	if (!*sheet->at)
		return 0;
	for (size_t i = 0; !(ret = cell_read(sheet, i)) && *sheet->at == sheet->separator; i++)
		sheet->at++;
	if (ret)
		return ret;
	sheet->at += *sheet->at == '\n';
	return cells_split(sheet);
}

bool sheet_is_comment(const struct sheet *sheet)
{
	return sheet->n && sheet->cells[0][0] == '#' && sheet->cells[0][1] && !isdigit((uint8_t)sheet->cells[0][1]);
}

void sheet_exit(struct sheet *sheet)
{
	keel_buffer_free(&sheet->text);
}
