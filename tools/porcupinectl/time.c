// SPDX-License-Identifier: GPL-2.0-or-later
/* Durations and times, as options and output have them. */
#include <errno.h>
#include <time.h>

#include "tools/lib/keel/number.h"
#include "tools/porcupinectl/command.h"

bool duration_parse(const char *text, time_t *seconds)
{
	static const char units[] = "smhdw";
	static const time_t lengths[] = { 1, 60, 3600, 86400, 604800 };
	const char *unit;
	uint64_t count;

	if (keel_number_read(&text, KEEL_DECIMAL, UINT32_MAX, &count) || strlen(text) != 1)
		return false;
	unit = strchr(units, *text);
	if (!unit)
		return false;
	*seconds = (time_t)count * lengths[unit - units];
	return true;
}

int duration_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	time_t seconds;

	if (!duration_parse(text, &seconds))
		return usage_fail(error, "%s is not a duration: write a number with its unit, such as 2h or 90d", text);
	return json_object_set_new(request, member, json_integer(seconds)) ? -ENOMEM : 0;
}

const char *time_of(json_t *object, const char *name, char out[DATE_SIZE])
{
	const time_t when = (time_t)json_integer_value(json_object_get(object, name));
	struct tm fields;

	if (!gmtime_r(&when, &fields) || !strftime(out, DATE_SIZE, "%F %T UTC", &fields))
		return "?";
	return out;
}
