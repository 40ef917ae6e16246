// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Version 1 has the header "1 UIDVALIDITY UIDNEXT" and lines "UID FILE". Version 3 has the header "3 FIELD..." and
 * lines "UID FIELD... :FILE", where a field is a letter and its value.
 */
#include "porcupined/admin/transfer/uidlist.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "tools/lib/keel/text.h"

static int number_parse(const char *text, uint32_t *out)
{
	unsigned long long value;

	if (!text || !*text || text[strspn(text, "0123456789")])
		return -EBADMSG;
	value = strtoull(text, NULL, 10);
	*out = (uint32_t)value;
	return value >= STORE_IMPORTED_MAX ? -ERANGE : 0;
}

static int header_parse(struct uidlist *list, char *line, uint32_t *version)
{
	int ret = number_parse(strsep(&line, " "), version);

	if (ret || (*version != 1 && *version != 3))
		return -EBADMSG;
	if (*version == 1) {
		ret = number_parse(strsep(&line, " "), &list->uidvalidity);
		if (!ret)
			ret = number_parse(strsep(&line, " "), &list->uidnext);
	}
	while (!ret && line) {
		const char *field = strsep(&line, " ");

		if (*field == 'V' || *field == 'N')
			ret = number_parse(field + 1, *field == 'V' ? &list->uidvalidity : &list->uidnext);
	}
	return ret ? ret : list->uidvalidity ? 0 : -EBADMSG;
}

static int row_parse(char *line, uint32_t version, struct uidlist_row *row)
{
	const int ret = number_parse(strsep(&line, " "), &row->uid);

	while (version == 3 && line && *line != ':') {
		const char *field = strsep(&line, " ");

		if (*field == 'P' && field[1])
			row->uidl = field + 1;
	}
	if (ret || !line)
		return ret ? ret : -EBADMSG;
	line += version == 3;
	line[strcspn(line, ":")] = '\0';
	row->file = line;
	return *line ? 0 : -EBADMSG;
}

/* Of two rows for one file the later one counts, so it comes first. */
static int row_compare(const void *one, const void *other)
{
	const struct uidlist_row *a = one, *b = other;
	const int order = strcmp(a->file, b->file);

	return order ? order : (a->uid < b->uid) - (a->uid > b->uid);
}

static int lines_parse(struct uidlist *list, char *text)
{
	uint32_t version = 0, last = 0;
	int ret = header_parse(list, strsep(&text, "\n"), &version);

	while (!ret && text) {
		char *line = strsep(&text, "\n");
		struct uidlist_row row = { 0 };

		list->line++;
		if (!*line)
			continue;
		ret = row_parse(line, version, &row);
		if (!ret)
			ret = row.uid > last ? keel_buffer_append(&list->rows, &row, sizeof(row)) : -EBADMSG;
		last = row.uid;
	}
	/* Dovecot appends rows without updating the header. */
	if (list->uidnext <= last)
		list->uidnext = last + 1;
	return ret;
}

int uidlist_parse(struct uidlist *list)
{
	int ret = keel_text_normalize(&list->text, NULL, NULL) || !list->text.len ? -EBADMSG : 0;

	list->line = 1;
	if (!ret)
		ret = memchr(list->text.data, '\0', list->text.len) ? -EBADMSG
								    : lines_parse(list, (char *)list->text.data);
	if (ret) {
		keel_buffer_free(&list->rows);
		list->uidvalidity = list->uidnext = 0;
	} else if (list->rows.len) {
		qsort(list->rows.data, list->rows.len / sizeof(struct uidlist_row), sizeof(struct uidlist_row),
		      row_compare);
	}
	return ret;
}

const struct uidlist_row *uidlist_find(const struct uidlist *list, const char *file)
{
	const struct uidlist_row *rows = (const void *)list->rows.data;
	const size_t len = strcspn(file, ":"), n = list->rows.len / sizeof(*rows);
	size_t from = 0, to = n;

	while (from < to) {
		const size_t middle = from + (to - from) / 2;

		if (strncmp(rows[middle].file, file, len) < 0)
			from = middle + 1;
		else
			to = middle;
	}
	return from < n && !strncmp(rows[from].file, file, len) && !rows[from].file[len] ? &rows[from] : NULL;
}

void uidlist_free(struct uidlist *list)
{
	keel_buffer_free(&list->text);
	keel_buffer_free(&list->rows);
}

int uidl_format(const char *format, uint32_t uid, uint32_t uidvalidity, const char *file, char out[STORE_UIDL_MAX])
{
	size_t len = 0;

	*out = '\0';
	for (const char *at = format; *at; at++) {
		const bool variable = *at == '%', zeros = variable && at[1] == '0';
		char *end, value[16] = { *at };
		const char *text = value;
		size_t width = 0, n;

		if (variable) {
			width = strtoul(at + 1, &end, 10);
			at = end + (*end == 'X');
			if (*at == 'u' || *at == 'v')
				snprintf(value, sizeof(value), *end == 'X' ? "%" PRIx32 : "%" PRIu32,
					 *at == 'u' ? uid : uidvalidity);
			else if (*end == 'f' && file)
				text = file;
			else
				return -EINVAL;
		}
		n = strlen(text);
		if ((width && !zeros) || width >= STORE_UIDL_MAX || len + (n > width ? n : width) >= STORE_UIDL_MAX)
			return -EINVAL;
		for (; width > n; width--)
			out[len++] = '0';
		len = (size_t)(stpcpy(out + len, text) - out);
	}
	return store_uidl_is_valid(out) ? 0 : -EINVAL;
}
