// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/account/login_history.h"

#include <inttypes.h>
#include <stdio.h>

#include "tools/lib/keel/number.h"

static bool record_parse(struct login_record *record, const char *text, size_t len)
{
	char line[256];
	const char *rest = line;

	snprintf(line, sizeof(line), "%.*s", (int)len, text);
	if (keel_number_read(&rest, KEEL_DECIMAL, INT64_MAX, &record->time))
		return false;
	return sscanf(rest, "%15s %63s %15s", record->protocol, record->client, record->method) == 3;
}

void login_history_parse(struct login_history *history, const char *value, size_t len, uint64_t now)
{
	history->n = 0;
	while (len && history->n < LOGIN_HISTORY_ROWS) {
		struct login_record *record = &history->rows[history->n];
		const char *end = memchr(value, '\n', len);

		if (!end)
			return;
		if (record_parse(record, value, (size_t)(end - value)) && record->time + LOGIN_HISTORY_SECONDS > now)
			history->n++;
		len -= (size_t)(end + 1 - value);
		value = end + 1;
	}
}

static bool record_is_alike(const struct login_record *a, const struct login_record *b)
{
	return !strcmp(a->protocol, b->protocol) && !strcmp(a->client, b->client) && !strcmp(a->method, b->method);
}

bool login_history_add(struct login_history *history, const struct login_record *record)
{
	struct login_record *rows = history->rows;
	size_t at = 0;

	while (at < history->n && !record_is_alike(&rows[at], record))
		at++;
	if (at < history->n && record->time < rows[at].time + LOGIN_HISTORY_PRECISION)
		return false;
	if (at == LOGIN_HISTORY_ROWS)
		at--;
	else if (at == history->n)
		history->n++;
	for (; at && rows[at - 1].time <= record->time; at--)
		rows[at] = rows[at - 1];
	rows[at] = *record;
	return true;
}

int login_history_format(const struct login_history *history, struct keel_buffer *value)
{
	for (const struct login_record *row = history->rows; row < history->rows + history->n; row++)
		keel_buffer_printf(value, "%" PRIu64 " %s %s %s\n", row->time, row->protocol, row->client, row->method);
	return value->failed;
}
