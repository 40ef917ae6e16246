// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/message/message.h"

#include <errno.h>

#define DAY 86400
#define END_OF_TIME 253402300799 /* 9999-12-31 23:59:59: the grammar has room for four digits */
#define DAYS_4_YEARS 1461
#define DAYS_100_YEARS 36524
#define DAYS_400_YEARS 146097
#define DAYS_TO_1970 719468 /* from 1 March of the year 0 */

static void two(char *at, unsigned n)
{
	at[0] = (char)('0' + n / 10);
	at[1] = (char)('0' + n % 10);
}

int message_date_append(struct keel_buffer *out, uint64_t time)
{
	static const char weekdays[] = "ThuFriSatSunMonTueWed"; /* 1970-01-01 was a Thursday */
	static const char months[] = "MarAprMayJunJulAugSepOctNovDecJanFeb";
	const uint64_t t = time > END_OF_TIME ? END_OF_TIME : time;
	const unsigned second = (unsigned)(t % DAY);
	unsigned day = (unsigned)(t / DAY), era, year, month;
	char text[] = "Thu, 01 Jan 1970 00:00:00 +0000";

	memcpy(text, weekdays + day % 7 * 3, 3);
	/* years that begin in March have their leap day at the end */
	day += DAYS_TO_1970;
	era = day / DAYS_400_YEARS;
	day %= DAYS_400_YEARS;
	year = (day - day / (DAYS_4_YEARS - 1) + day / DAYS_100_YEARS - day / (DAYS_400_YEARS - 1)) / 365;
	day -= 365 * year + year / 4 - year / 100;
	/* months from March have 31 30 31 30 31 days, again and again: 153 in five */
	month = (5 * day + 2) / 153;
	day -= (153 * month + 2) / 5;
	year += 400 * era + (month >= 10);

	two(text + 5, day + 1);
	memcpy(text + 8, months + month * 3, 3);
	two(text + 12, year / 100);
	two(text + 14, year % 100);
	two(text + 17, second / 3600);
	two(text + 20, second / 60 % 60);
	two(text + 23, second % 60);
	return keel_buffer_append(out, text, sizeof(text) - 1);
}

struct reader {
	const char *at, *end;
};

/* Comments and folding white space (RFC 5322 3.2.2). */
static void skip(struct reader *r)
{
	unsigned depth = 0;

	for (; r->at < r->end; r->at++) {
		if (*r->at == '(')
			depth++;
		else if (*r->at == ')' && depth)
			depth--;
		else if (*r->at == '\\' && depth && r->end - r->at > 1)
			r->at++;
		else if (!depth && !strchr(" \t\r\n", *r->at ? *r->at : '!'))
			break;
	}
}

/* At most 4 digits; returns how many there were. */
static unsigned read_number(struct reader *r, int *value)
{
	unsigned n = 0;

	skip(r);
	for (*value = 0; n < 4 && r->at < r->end && *r->at >= '0' && *r->at <= '9'; n++)
		*value = *value * 10 + *r->at++ - '0';
	return n;
}

/* A word, of which the first three letters count. Where it stands in names, by threes; -1: it does not, or there was none. */
static int read_name(struct reader *r, const char *names)
{
	const char *start;

	skip(r);
	for (start = r->at; r->at < r->end && (*r->at | 0x20) >= 'a' && (*r->at | 0x20) <= 'z';)
		r->at++;
	for (int i = 0; r->at - start >= 3 && names[i]; i += 3)
		if (!strncasecmp(names + i, start, 3))
			return i / 3;
	return -1;
}

static bool read_char(struct reader *r, char c)
{
	skip(r);
	if (r->at == r->end || *r->at != c)
		return false;
	r->at++;
	return true;
}

/* Some mailers separate hours, minutes and seconds by dots. */
static bool time_separator_read(struct reader *r)
{
	return read_char(r, ':') || read_char(r, '.');
}

/* Minutes east of Greenwich. A zone that is missing or says nothing sure is 0 (RFC 5322 4.3, RFC 5256 2.2). */
static int read_zone(struct reader *r)
{
	static const char names[] = "EDTESTCDTCSTMDTMSTPDTPST"; /* -4 -5 -5 -6 -6 -7 -7 -8 */
	const bool west = read_char(r, '-');
	int value;

	if (west || read_char(r, '+')) {
		if (read_number(r, &value) != 4 || value % 100 > 59)
			return 0;
		return (value / 100 * 60 + value % 100) * (west ? -1 : 1);
	}
	value = read_name(r, names);
	return value >= 0 ? -60 * (4 + (value + 1) / 2) : 0;
}

/* Days since 1970 of the first of a month; month: 0 = January, 12 = the next one. */
static int64_t first_of(int year, int month)
{
	const int march = (month + 10) % 12, y = year - (month < 2);

	return 365 * (int64_t)y + y / 4 - y / 100 + y / 400 + (153 * march + 2) / 5 - DAYS_TO_1970;
}

int message_date_parse(const char *text, size_t n, int64_t *time, int *zone_minutes)
{
	struct reader r = { text, text + n };
	int day, month, year, hour, minute, second = 0, zone;
	unsigned digits;

	read_name(&r, "");
	read_char(&r, ',');
	if (!read_number(&r, &day))
		return -EINVAL;
	month = read_name(&r, "JanFebMarAprMayJunJulAugSepOctNovDec");
	digits = read_number(&r, &year);
	if (month < 0 || digits < 2)
		return -EINVAL;
	if (digits < 4)
		year += digits == 2 && year < 50 ? 2000 : 1900;
	if (year < 1900 || day < 1 || day > first_of(year, month + 1) - first_of(year, month))
		return -EINVAL;
	if (!read_number(&r, &hour) || !time_separator_read(&r) || !read_number(&r, &minute))
		return -EINVAL;
	if (time_separator_read(&r) && !read_number(&r, &second))
		return -EINVAL;
	if (hour > 23 || minute > 59 || second > 60)
		return -EINVAL;
	zone = read_zone(&r);
	*time = (first_of(year, month) + day - 1) * DAY + hour * 3600 + minute * 60 + second - zone * 60;
	*zone_minutes = zone;
	return 0;
}
