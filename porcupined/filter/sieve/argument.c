// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/filter/sieve/argument.h"

#include <stdio.h>
#include <stdlib.h>

#include "porcupined/message/message.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"
#include "tools/lib/keel/utf8.h"

#define MAILBOX_MAX 1023 /* bytes, as in the store */
#define LOCAL_MAX 64
#define DOMAIN_MAX 254
#define DAY 86400
#define DAYS_400_YEARS INT64_C(146097)
#define JULIAN_1970 40587 /* Modified Julian Day */

static bool text_is_line(struct message_text text)
{
	for (size_t i = 0; i < text.len; i++)
		if (sieve_is_control(text.at[i]))
			return false;
	return keel_is_utf8(text.at, text.len);
}

const char *sieve_mailbox_normalize(struct sieve_task *task, struct message_text name)
{
	char *copy;

	if (name.len && name.at[name.len - 1] == '/')
		name.len--;
	if (!name.len || name.len > MAILBOX_MAX || *name.at == '/' || name.at[name.len - 1] == '/' ||
	    memmem(name.at, name.len, "//", 2) || !text_is_line(name))
		return NULL;
	copy = sieve_alloc(task, name.len + 1);
	if (!copy)
		return NULL;
	memcpy(copy, name.at, name.len);
	if (message_text_is(name, "INBOX") || sieve_text_begins(name, "INBOX/"))
		for (size_t i = 0; i < strlen("INBOX"); i++)
			copy[i] = (char)sieve_upper(name.at[i]);
	return copy;
}

const char *sieve_mailbox_parse(struct sieve_task *task, struct message_text name)
{
	const char *normal = sieve_mailbox_normalize(task, name);

	if (!normal)
		sieve_skip(
			task,
			"\"%.*s\" is not a mailbox name: use 1 to %d bytes of UTF-8 without control characters or empty levels",
			SIEVE_SHOWN(name), MAILBOX_MAX);
	return normal;
}

static bool token_next(struct keel_cursor *cursor, struct message_token *token)
{
	while (message_token_next(cursor, token))
		if (token->kind != MESSAGE_TOKEN_COMMENT)
			return true;
	return false;
}

static bool token_accept(struct keel_cursor *cursor, uint8_t special)
{
	struct message_token token;

	return token_next(cursor, &token) && token.kind == MESSAGE_TOKEN_SPECIAL && *token.text.at == special;
}

static bool token_is_word(const struct message_token *token)
{
	return token->kind == MESSAGE_TOKEN_ATOM || token->kind == MESSAGE_TOKEN_QUOTED;
}

static bool domain_is_valid(const struct message_token *token)
{
	const bool literal = token->kind == MESSAGE_TOKEN_LITERAL;
	const struct message_text text = token->text;
	bool label = false;

	if (text.len > DOMAIN_MAX || (literal ? text.at[text.len - 1] != ']' : token->kind != MESSAGE_TOKEN_ATOM))
		return false;
	for (size_t i = literal; i < text.len - literal; i++) {
		const uint8_t c = text.at[i];
		const bool special = literal ? c == ':' : c == '-' || c == '_' || c >= 0x80;

		if (c == '.' ? !label : !sieve_is_alnum(c) && !special)
			return false;
		label = c != '.';
	}
	return label;
}

static bool specification_read(struct keel_cursor *cursor, struct keel_buffer *address)
{
	struct message_token local, domain;

	if (!token_next(cursor, &local) || !token_is_word(&local) || !local.text.len || local.text.len > LOCAL_MAX ||
	    !token_accept(cursor, '@') || !token_next(cursor, &domain) || !domain_is_valid(&domain))
		return false;
	message_token_append(address, &local);
	keel_buffer_putc(address, '@');
	message_token_append(address, &domain);
	return true;
}

bool sieve_address_read(struct message_text text, struct keel_buffer *address, struct keel_buffer *name)
{
	struct keel_cursor cursor;
	struct message_token token = { 0 };

	text = sieve_text_trim(text);
	if (!text_is_line(text))
		return false;
	keel_cursor_init(&cursor, text.at, text.len);
	if (specification_read(&cursor, address))
		return !token_next(&cursor, &token);
	keel_cursor_init(&cursor, text.at, text.len);
	while (token_next(&cursor, &token) && token_is_word(&token)) {
		if (!name)
			continue;
		if (name->len)
			keel_buffer_putc(name, ' ');
		message_token_append(name, &token);
	}
	return token.kind == MESSAGE_TOKEN_SPECIAL && *token.text.at == '<' && specification_read(&cursor, address) &&
	       token_accept(&cursor, '>') && !token_next(&cursor, &token);
}

/* A header may have such an address, but an envelope may not (RFC 5321 4.1.2). */
static void underscore_check(struct sieve_task *task, const char *address)
{
	const char *domain = strrchr(address, '@');

	if (domain && strchr(domain, '_'))
		sieve_skip(task, "cannot use the address \"%.*s\": SMTP does not allow _ in a domain",
			   SIEVE_SHOWN(sieve_text(address)));
}

const char *sieve_address_parse(struct sieve_task *task, struct message_text text)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer address = { 0 };
	const char *parsed;

	if (sieve_charge(task, text.len) && !sieve_address_read(text, &address, NULL))
		sieve_fail(task, "\"%.*s\" is not one mail address, such as name@example.org", SIEVE_SHOWN(text));
	parsed = (const char *)sieve_text_take(task, &address).at;
	underscore_check(task, parsed);
	return parsed;
}

const char *sieve_recipient_parse(const char *text, struct keel_buffer *out)
{
	const char *address;

	if (!sieve_address_read(sieve_text(text), out, NULL) || out->failed)
		return NULL;
	address = keel_buffer_text(out);
	return address && !strchr(strrchr(address, '@'), '_') ? address : NULL;
}

/* Returns a text whose at is NULL if the encoding is invalid. */
static struct message_text percent_decode(struct sieve_task *task, struct message_text text)
{
	uint8_t *out = sieve_alloc(task, text.len + 1);
	size_t len = 0;

	for (size_t i = 0; out && i < text.len; i++) {
		uint8_t c = text.at[i];

		if (c == ' ' || sieve_is_control(c))
			return (struct message_text){ 0 };
		if (c == '%') {
			if (text.len - i < 3 || keel_hex_digit(text.at[i + 1]) < 0 ||
			    keel_hex_digit(text.at[i + 2]) < 0)
				return (struct message_text){ 0 };
			c = (uint8_t)(keel_hex_digit(text.at[i + 1]) * 16 + keel_hex_digit(text.at[i + 2]));
			i += 2;
		}
		out[len++] = c;
	}
	return (struct message_text){ out, len };
}

static const char *recipients_read(struct sieve_task *task, struct message_text list, struct sieve_mailto *mailto)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer address = { 0 };

	while (list.len) {
		if (!sieve_address_read(sieve_text_split(&list, ','), &address, NULL))
			return "a recipient is not a mail address";
		if (mailto->n == KEEL_COUNT(mailto->recipients))
			return "it has too many recipients";
		mailto->recipients[mailto->n++] = (const char *)sieve_text_take(task, &address).at;
	}
	return NULL;
}

const char *sieve_mailto_read(struct sieve_task *task, struct message_text uri, struct sieve_mailto *mailto)
{
	struct message_text name = sieve_text("to"), value;

	*mailto = (struct sieve_mailto){ 0 };
	if (!sieve_charge(task, uri.len) || !message_text_is(sieve_text_split(&uri, ':'), "mailto") || !uri.at)
		return "only mailto: is supported";
	for (value = sieve_text_split(&uri, '?');;) {
		const char *cause = NULL;

		if (!value.at)
			return "a field lacks its =";
		value = percent_decode(task, value);
		if (!value.at)
			return "write a space as %20 and % as %25";
		if (message_text_is(name, "to") || message_text_is(name, "cc"))
			cause = recipients_read(task, value, mailto);
		else if (message_text_is(name, "subject"))
			mailto->subject = value;
		else if (message_text_is(name, "body"))
			mailto->body = value;
		if (cause)
			return cause;
		if (!uri.len)
			return NULL;
		value = sieve_text_split(&uri, '&');
		name = sieve_text_split(&value, '=');
	}
}

bool sieve_mailto_parse(struct sieve_task *task, struct message_text uri, struct sieve_mailto *mailto)
{
	const char *cause = sieve_mailto_read(task, uri, mailto);

	if (cause)
		return sieve_fail(task, "notify: invalid method \"%.*s\": %s", SIEVE_SHOWN(uri), cause);
	if (!mailto->n)
		return sieve_warn(task, "notify: \"%.*s\" has no recipient, so nothing is sent", SIEVE_SHOWN(uri));
	for (size_t i = 0; i < mailto->n; i++)
		underscore_check(task, mailto->recipients[i]);
	return !task->status;
}

bool sieve_importance_check(struct sieve_task *task, struct message_text importance)
{
	return (importance.len == 1 && sieve_is_among(*importance.at, "123")) ||
	       sieve_fail(task, "notify: the importance is \"%.*s\": use \"1\", \"2\" or \"3\"",
			  SIEVE_SHOWN(importance));
}

enum sieve_envelope_part sieve_envelope_parse(struct sieve_task *task, struct message_text part)
{
	if (message_text_is(part, "from"))
		return SIEVE_ENVELOPE_FROM;
	if (message_text_is(part, "auth"))
		return SIEVE_ENVELOPE_AUTH;
	if (!message_text_is(part, "to") && !task->status) {
		sieve_fail(task, "envelope: unknown part \"%.*s\": use \"from\", \"to\" or \"auth\"",
			   SIEVE_SHOWN(part));
		sieve_failure_confine(task);
	}
	return SIEVE_ENVELOPE_TO;
}

int sieve_zone_parse(struct sieve_task *task, struct message_text zone, int local)
{
	const uint8_t *z = zone.at;

	if (zone.len != 5 || !sieve_is_among(z[0], "+-") || !sieve_is_digit(z[1]) || !sieve_is_digit(z[2]) ||
	    !sieve_is_among(z[3], "012345") || !sieve_is_digit(z[4])) {
		sieve_warn(task, "the zone \"%.*s\" is not of the form +hhmm or -hhmm, so the server's zone is used",
			   SIEVE_SHOWN(zone));
		return local;
	}
	return (z[0] == '-' ? -1 : 1) * ((z[1] - '0') * 600 + (z[2] - '0') * 60 + (z[3] - '0') * 10 + z[4] - '0');
}

/* A time as "Tue, 24 Nov 2026 02:36:05 +0100", then " 11 2" (month and weekday), then the zone of ISO 8601. */
static void calendar_write(char out[64], int64_t local, int zone)
{
	static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec", weekdays[] = "SunMonTueWedThuFriSat";
	struct keel_buffer buffer = { .data = (uint8_t *)out, .cap = 63, .limit = 63 };
	const int hours = abs(zone) / 60 % 100, minutes = abs(zone) % 60;
	const char sign = zone < 0 ? '-' : '+';
	int month = 0, weekday = 0;

	/* The calendar repeats after 400 years, and the formatter begins in 1970. */
	message_date_append(&buffer, (uint64_t)(local + (local < 0 ? DAYS_400_YEARS * DAY : 0)));
	if (local < 0) {
		const int century = (out[12] - '0') * 10 + out[13] - '0' - 4;

		out[12] = (char)('0' + century / 10);
		out[13] = (char)('0' + century % 10);
	}
	while (month < 11 && memcmp(months + 3 * month, out + 8, 3) != 0)
		month++;
	while (weekday < 6 && memcmp(weekdays + 3 * weekday, out, 3) != 0)
		weekday++;
	snprintf(out + 26, 64 - 26, "%c%02d%02d %02d %d %c%02d:%02d", sign, hours, minutes, month + 1, weekday, sign,
		 hours, minutes);
}

bool sieve_date_format(struct sieve_task *task, struct message_text part, int64_t time, int zone,
		       char out[SIEVE_DATE_MAX])
{
	/* Positions in the result of calendar_write(). */
	static const struct {
		const char *name;
		uint8_t start, len;
	} parts[] = {
		{ "year", 12, 4 },   { "month", 32, 2 }, { "day", 5, 2 },    { "hour", 17, 2 }, { "minute", 20, 2 },
		{ "second", 23, 2 }, { "time", 17, 8 },  { "std11", 0, 31 }, { "zone", 26, 5 }, { "weekday", 35, 1 },
	};
	const int64_t local = time + (int64_t)zone * 60;
	char t[64] = "";

	calendar_write(t, local, zone);
	for (size_t i = 0; i < KEEL_COUNT(parts); i++)
		if (message_text_is(part, parts[i].name))
			return snprintf(out, SIEVE_DATE_MAX, "%.*s", parts[i].len, t + parts[i].start) > 0;
	if (message_text_is(part, "date"))
		snprintf(out, SIEVE_DATE_MAX, "%.4s-%.2s-%.2s", t + 12, t + 32, t + 5);
	else if (message_text_is(part, "iso8601"))
		snprintf(out, SIEVE_DATE_MAX, "%.4s-%.2s-%.2s%c%.8s%.6s", t + 12, t + 32, t + 5, 'T', t + 17,
			 zone ? t + 37 : "Z");
	else if (message_text_is(part, "julian"))
		snprintf(out, SIEVE_DATE_MAX, "%d", (int)((local + (int64_t)JULIAN_1970 * DAY) / DAY));
	else
		return sieve_warn(task,
				  "unknown date part \"%.*s\" never matches: use year, month, day, date, julian, hour, "
				  "minute, second, time, iso8601, std11, zone or weekday",
				  SIEVE_SHOWN(part));
	return true;
}
