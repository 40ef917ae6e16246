// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/mail/script/preset.h"

#include <time.h>

#include "porcupined/mail/script/script.h"
#include "tools/lib/keel/cleanup.h"

const char *const preset_keys[PRESET_KINDS] = {
	[PRESET_VACATION] = SCRIPT_KEY_ACTIVE "/vacation",
	[PRESET_FORWARD] = SCRIPT_KEY_ACTIVE "/forward",
};

enum preset_kind preset_kind_find(const char *key)
{
	enum preset_kind kind = 0;

	while (kind < PRESET_KINDS && strcmp(preset_keys[kind], key) != 0)
		kind++;
	return kind;
}

bool preset_is_enabled(const void *value, size_t len)
{
	return len >= sizeof("on") && !memcmp(value, "on", sizeof("on"));
}

/* Returns the number of fields found, at most max. */
static size_t fields_split(const struct keel_buffer *value, const char **fields, size_t max)
{
	size_t n = 0, at = 0;

	while (n < max && at < value->len && memchr(value->data + at, '\0', value->len - at)) {
		fields[n] = (const char *)value->data + at;
		at += strlen(fields[n++]) + 1;
	}
	return n;
}

static int fields_append(struct keel_buffer *value, const char *const *fields, size_t n)
{
	for (size_t i = 0; i < n; i++)
		keel_buffer_append(value, fields[i], strlen(fields[i]) + 1);
	return value->failed;
}

struct preset_vacation preset_vacation_parse(const struct keel_buffer *value)
{
	const char *fields[6];

	if (fields_split(value, fields, KEEL_COUNT(fields)) < KEEL_COUNT(fields))
		return (struct preset_vacation){ false, "", "", { "", "", "" } };
	return (struct preset_vacation){
		.enabled = preset_is_enabled(value->data, value->len),
		.start = fields[1],
		.end = fields[2],
		.reply = { .handle = fields[3], .subject = fields[4], .text = fields[5] },
	};
}

int preset_vacation_format(struct keel_buffer *value, const struct preset_vacation *vacation)
{
	const struct sieve_vacation *reply = &vacation->reply;
	const char *state = vacation->enabled ? "on" : "off";
	const char *fields[] = { state, vacation->start, vacation->end, reply->handle, reply->subject, reply->text };

	return fields_append(value, fields, KEEL_COUNT(fields));
}

struct sieve_forward preset_forward_parse(const struct keel_buffer *value)
{
	const char *fields[2 + SIEVE_REDIRECTS_MAX];
	const size_t n = fields_split(value, fields, KEEL_COUNT(fields));
	struct sieve_forward forward = { .keep = true };

	if (n <= 2 || !preset_is_enabled(value->data, value->len))
		return forward;
	forward.keep = strcmp(fields[1], "move") != 0;
	for (size_t i = 2; i < n; i++)
		forward.targets[forward.n++] = fields[i];
	return forward;
}

int preset_forward_format(struct keel_buffer *value, const struct sieve_forward *forward)
{
	const char *fields[] = { forward->n ? "on" : "off", forward->keep ? "keep" : "move" };

	fields_append(value, fields, KEEL_COUNT(fields));
	return fields_append(value, forward->targets, forward->n);
}

enum vacation_state preset_vacation_state(const struct preset_vacation *vacation, uint64_t now)
{
	const time_t seconds = (time_t)now;
	char today[32];
	struct tm local;

	if (!vacation->enabled || !localtime_r(&seconds, &local))
		return VACATION_OFF;
	strftime(today, sizeof(today), "%F", &local);
	if (strcmp(today, vacation->start) < 0)
		return VACATION_SCHEDULED;
	if (*vacation->end && strcmp(today, vacation->end) > 0)
		return VACATION_ENDED;
	return VACATION_ON;
}
