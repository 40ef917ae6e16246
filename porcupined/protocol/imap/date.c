// SPDX-License-Identifier: GPL-2.0-or-later
#include <strings.h>

#include "porcupined/protocol/imap/parse.h"
#include "porcupined/message/message.h"

#define DAY 86400
#define YEAR_0 INT64_C(-62167219200)
#define YEARS_2000 (INT64_C(5) * 146097 * DAY) /* the calendar repeats every 400 years */

/* Days since 1970-01-01 of a date in the Gregorian calendar. */
static int64_t days_of(uint64_t year, unsigned month, unsigned day)
{
	/* years that begin in March have their leap day at the end */
	const int64_t y = (int64_t)year - (month < 3);
	const int64_t from_march = (153 * (int64_t)((month + 9) % 12) + 2) / 5 + day - 1;

	return y * 365 + y / 4 - y / 100 + y / 400 - (y < 0) + from_march - 719468;
}

static bool take_day(struct imap_cursor *c, int64_t *days)
{
	static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
	uint64_t day, year;
	unsigned month = 0;

	imap_take(c, ' '); /* date-time: a day below 10 may have a space in front */
	if (!imap_take_number(c, &day) || !imap_take(c, '-') || c->end - c->at < 4)
		return false;
	while (month < 12 && strncasecmp(months + 3 * month, (const char *)c->at, 3) != 0)
		month++;
	c->at += 3;
	if (month == 12 || !imap_take(c, '-') || !imap_take_number(c, &year) || !day || day > 31 || year > 9999)
		return false;
	*days = days_of(year, month + 1, (unsigned)day);
	return true;
}

bool imap_take_date(struct imap_cursor *c, int64_t *days)
{
	const bool quoted = imap_take(c, '"');

	return take_day(c, days) && (!quoted || imap_take(c, '"'));
}

bool imap_take_date_time(struct imap_cursor *c, uint64_t *seconds)
{
	uint64_t hour, minute, second, zone;
	int64_t days, at;
	bool west;

	if (!imap_take(c, '"') || !take_day(c, &days) || !imap_take(c, ' ') || !imap_take_number(c, &hour) ||
	    !imap_take(c, ':') || !imap_take_number(c, &minute) || !imap_take(c, ':') ||
	    !imap_take_number(c, &second) || !imap_take(c, ' '))
		return false;
	west = imap_take(c, '-');
	if ((!west && !imap_take(c, '+')) || !imap_take_number(c, &zone) || !imap_take(c, '"'))
		return false;
	if (hour > 23 || minute > 59 || second > 60 || zone > 2359 || zone % 100 > 59)
		return false;
	at = (int64_t)(zone / 100 * 60 + zone % 100) * 60;
	at = days * DAY + (int64_t)(hour * 3600 + minute * 60 + second) + (west ? at : -at);
	*seconds = (uint64_t)(at < YEAR_0 ? YEAR_0 : at);
	return true;
}

void imap_date_append(struct keel_buffer *out, uint64_t seconds)
{
	const size_t from = out->len;
	const bool early = (int64_t)seconds < 0 && (int64_t)seconds >= YEAR_0;
	char *at;

	/* "Tue, 24 Nov 2026 02:36:05 +0000" becomes "24-Nov-2026 02:36:05 +0000" */
	keel_buffer_putc(out, '"');
	if (message_date_append(out, early ? seconds + YEARS_2000 : seconds) || keel_buffer_putc(out, '"'))
		return;
	at = (char *)out->data + from + 1;
	memmove(at, at + 5, out->len - from - 6);
	out->len -= 5;
	at[2] = at[6] = '-';
	if (early)
		at[7] -= 2;
}
