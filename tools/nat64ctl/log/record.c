// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/log/record.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "tools/lib/keel/cleanup.h"

enum shape { NOTHING, INSTANCE, HOLDING_ID, HOLDING, SINCE };

static const struct {
	const char *word;
	enum shape shape;
} kinds[] = {
#define X(name, word, shape) [RECORD_##name] = { word, shape },
	RECORD_KINDS(X)
#undef X
};

static const char *const protocols[] = {
	[OSNC_NAT64_L4_TCP] = "tcp", [OSNC_NAT64_L4_UDP] = "udp", [OSNC_NAT64_L4_ICMP] = "icmp"
};

/* ---- times ---------------------------------------------------------------------------------------------- */

/* What is left to read. */
struct text {
	const char *at, *end;
};

/* Exactly `digits` of them. */
static bool take_digits(struct text *text, int digits, int *out)
{
	int value = 0;

	if (text->end - text->at < digits)
		return false;
	for (int i = 0; i < digits; i++) {
		const char c = text->at[i];

		if (c < '0' || c > '9')
			return false;
		value = value * 10 + (c - '0');
	}
	text->at += digits;
	*out = value;
	return true;
}

static bool take_octet(struct text *text, const char *of)
{
	if (text->at == text->end || !*text->at || !strchr(of, *text->at))
		return false;
	text->at++;
	return true;
}

static bool take_number(struct text *text, uint64_t most, uint64_t *out)
{
	uint64_t value = 0;
	const char *begin = text->at;

	for (; text->at < text->end && *text->at >= '0' && *text->at <= '9'; text->at++) {
		const uint64_t digit = (uint64_t)(*text->at - '0');

		if (value > (most - digit) / 10)
			return false;
		value = value * 10 + digit;
	}
	*out = value;
	return text->at != begin;
}

/* Of the fraction of a second the first three digits count. */
static bool take_fraction(struct text *text, int *milliseconds)
{
	const char *begin = text->at;
	int value = 0, weight = 100;

	for (; text->at < text->end && *text->at >= '0' && *text->at <= '9'; text->at++, weight /= 10)
		value += weight * (*text->at - '0');
	*milliseconds = value;
	return text->at != begin;
}

static bool take_utc(struct text *text)
{
	if (text->end - text->at < 3 || (strncasecmp(text->at, "UTC", 3) && strncasecmp(text->at, "GMT", 3)))
		return false;
	text->at += 3;
	return true;
}

/* Z, UTC, GMT, +01, +0100 or +01:00, after an optional space. Other names of zones are ambiguous. */
static bool take_zone(struct text *text, int *minutes)
{
	int hour, minute = 0;
	bool behind;

	*minutes = 0;
	take_octet(text, " ");
	if (take_octet(text, "Zz") || take_utc(text))
		return true;
	behind = text->at < text->end && *text->at == '-';
	if (!take_octet(text, "+-") || !take_digits(text, 2, &hour))
		return false;
	if (text->at < text->end) {
		take_octet(text, ":");
		if (!take_digits(text, 2, &minute))
			return false;
	}
	if (hour > 23 || minute > 59)
		return false;
	*minutes = (behind ? -1 : 1) * (hour * 60 + minute);
	return true;
}

int record_time_parse(const char *string, size_t n, int64_t *out)
{
	struct text text = { string, string + n };
	struct tm tm = { 0 }, same;
	int milliseconds = 0, minutes;
	uint64_t seconds;
	time_t when;

	if (take_octet(&text, "@")) {
		if (!take_number(&text, 253402300799, &seconds) || text.at != text.end)
			return -EINVAL;
		*out = (int64_t)seconds * 1000;
		return 0;
	}
	if (!take_digits(&text, 4, &tm.tm_year) || !take_octet(&text, "-") || !take_digits(&text, 2, &tm.tm_mon) ||
	    !take_octet(&text, "-") || !take_digits(&text, 2, &tm.tm_mday) || !take_octet(&text, "Tt ") ||
	    !take_digits(&text, 2, &tm.tm_hour) || !take_octet(&text, ":") || !take_digits(&text, 2, &tm.tm_min) ||
	    !take_octet(&text, ":") || !take_digits(&text, 2, &tm.tm_sec) ||
	    (take_octet(&text, ".") && !take_fraction(&text, &milliseconds)) || !take_zone(&text, &minutes) ||
	    text.at != text.end || tm.tm_year < 1970)
		return -EINVAL;
	tm.tm_year -= 1900;
	tm.tm_mon -= 1;
	same = tm;
	when = timegm(&same);
	if (same.tm_mon != tm.tm_mon || same.tm_mday != tm.tm_mday || same.tm_hour != tm.tm_hour ||
	    same.tm_min != tm.tm_min || same.tm_sec != tm.tm_sec)
		return -EINVAL; /* the 30th of February, or 24:00 */
	when -= 60L * minutes;
	if (when < 0)
		return -EINVAL;
	*out = (int64_t)when * 1000 + milliseconds;
	return 0;
}

const char *record_time_show(int64_t time, char out[RECORD_TIME_TEXT])
{
	const time_t seconds = (time_t)(time / 1000);
	char text[24] = "";
	struct tm tm;

	if (gmtime_r(&seconds, &tm))
		strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%S", &tm);
	snprintf(out, RECORD_TIME_TEXT, "%s.%03dZ", text, (int)(time % 1000));
	return out;
}

/* ---- reading -------------------------------------------------------------------------------------------- */

/* The word up to a space or the end, which is taken too. 0: it is empty, or not smaller than room. */
static size_t take_word(struct text *text, char *out, size_t room)
{
	const char *space = memchr(text->at, ' ', (size_t)(text->end - text->at));
	const char *end = space ? space : text->end;
	const size_t n = (size_t)(end - text->at);

	if (!n || n >= room || memchr(text->at, 0, n))
		return 0;
	memcpy(out, text->at, n);
	out[n] = 0;
	text->at = space ? space + 1 : end;
	return n;
}

static bool take_number_word(struct text *text, uint64_t most, uint64_t *out)
{
	return take_number(text, most, out) && (text->at == text->end || take_octet(text, " "));
}

static bool take_time(struct text *text, int64_t *out)
{
	char word[RECORD_TIME_TEXT];
	const size_t n = take_word(text, word, sizeof(word));

	return n && !record_time_parse(word, n, out);
}

/* "2001:db8::/64" or "2001:db8::5#80". */
static bool take_host(struct text *text, struct record_holding *holding, bool *by_hand)
{
	char word[INET6_ADDRSTRLEN + 8], *mark;
	struct text number;
	uint64_t value;

	if (!take_word(text, word, sizeof(word)))
		return false;
	mark = strpbrk(word, "/#");
	if (!mark)
		return false;
	*by_hand = *mark == '#';
	number = (struct text){ mark + 1, word + strlen(word) };
	*mark = 0;
	if (inet_pton(AF_INET6, word, &holding->host) != 1 || !take_number(&number, *by_hand ? 65535 : 128, &value) ||
	    number.at != number.end)
		return false;
	holding->length = *by_hand ? 128 : (uint8_t)value;
	holding->host_port = *by_hand ? (uint16_t)value : 0;
	return true;
}

/* "192.0.2.1 1024-1151" or "192.0.2.1 8080 tcp". */
static bool take_pool(struct text *text, struct record_holding *holding, bool by_hand)
{
	char word[INET_ADDRSTRLEN];
	uint64_t first, last;

	if (!take_word(text, word, sizeof(word)) || inet_pton(AF_INET, word, &holding->pool) != 1 ||
	    !take_number(text, 65535, &first))
		return false;
	last = first;
	if (!take_octet(text, by_hand ? " " : "-") || (!by_hand && !take_number(text, 65535, &last)) || last < first)
		return false;
	holding->first = (uint16_t)first;
	holding->last = (uint16_t)last;
	holding->protocol = RECORD_ANY_PROTOCOL;
	if (!by_hand)
		return true;
	if (!take_word(text, word, sizeof(word)))
		return false;
	for (uint8_t i = 0; i < KEEL_COUNT(protocols); i++)
		if (!strcmp(word, protocols[i]))
			holding->protocol = i;
	return holding->protocol != RECORD_ANY_PROTOCOL;
}

static bool take_rest(struct text *text, enum shape shape, struct record *out)
{
	uint64_t instance = 0;
	bool by_hand;

	if (shape == NOTHING)
		return true;
	if (shape == SINCE)
		return take_time(text, &out->since);
	if (!take_number_word(text, UINT32_MAX, &instance) || !take_word(text, out->name, sizeof(out->name)))
		return false;
	out->instance = (uint32_t)instance;
	if (shape == INSTANCE)
		return true;
	if (!take_number_word(text, UINT64_MAX, &out->holding.id))
		return false;
	return shape == HOLDING_ID ||
	       (take_host(text, &out->holding, &by_hand) && take_pool(text, &out->holding, by_hand));
}

int record_parse(const char *line, size_t n, struct record *out)
{
	struct text text = { line, line + n };
	struct record record = { 0 };
	char word[16];

	if (n >= RECORD_LINE_MAX || !take_time(&text, &record.time) || !take_word(&text, word, sizeof(word)))
		return -EINVAL;
	for (size_t i = 0; i < KEEL_COUNT(kinds); i++) {
		if (strcmp(word, kinds[i].word) != 0)
			continue;
		record.kind = (enum record_kind)i;
		if (!take_rest(&text, kinds[i].shape, &record) || text.at != text.end || line[n - 1] == ' ')
			return -EINVAL;
		*out = record;
		return 0;
	}
	return -EINVAL;
}

/* ---- writing -------------------------------------------------------------------------------------------- */

static void write_holding(struct keel_buffer *out, const struct record_holding *holding)
{
	const bool by_hand = holding->protocol < KEEL_COUNT(protocols);
	char host[INET6_ADDRSTRLEN], pool[INET_ADDRSTRLEN];

	inet_ntop(AF_INET6, &holding->host, host, sizeof(host));
	inet_ntop(AF_INET, &holding->pool, pool, sizeof(pool));
	if (by_hand)
		keel_buffer_printf(out, " %s#%u %s %u %s", host, holding->host_port, pool, holding->first,
				   protocols[holding->protocol]);
	else
		keel_buffer_printf(out, " %s/%u %s %u-%u", host, holding->length, pool, holding->first, holding->last);
}

void record_write(struct keel_buffer *out, const struct record *record)
{
	const enum shape shape = kinds[record->kind].shape;
	char time[RECORD_TIME_TEXT];

	keel_buffer_printf(out, "%s %s", record_time_show(record->time, time), kinds[record->kind].word);
	if (shape == SINCE)
		keel_buffer_printf(out, " %s", record_time_show(record->since, time));
	else if (shape != NOTHING)
		keel_buffer_printf(out, " %u %s", record->instance, record->name);
	if (shape == HOLDING_ID || shape == HOLDING)
		keel_buffer_printf(out, " %llu", (unsigned long long)record->holding.id);
	if (shape == HOLDING)
		write_holding(out, &record->holding);
	keel_buffer_putc(out, '\n');
}
