// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/spined/options.h"

#include <stdbool.h>
#include <string.h>

#include "kmod/include/uapi/linux/osnc_spine.h"
#include "tools/lib/keel/cleanup.h"

static const struct {
	const char *member, *flag; /* without a flag, it is not printed */
	bool table;                /* an object whose members are kept one by one */
} options[] = {
	{ "priority", "--priority", false },
	{ "rate", "--rate", false },
	{ "burst", "--burst", false },
	{ "tick", "--tick", false },
	{ "on_failure", "--on-failure", false },
	{ "match", "--match", false },
	{ "program", "--program", false },
	{ "set", "--set", true },
	{ "bindings", NULL, true },
	{ "file", NULL, false }, /* of the entry of restore.extensions that installed it */
};

static json_int_t member_number(const json_t *object, const char *member)
{
	return json_integer_value(json_object_get(object, member));
}

static void member_copy(json_t *to, const json_t *from, const char *member)
{
	json_object_set_new(to, member, json_deep_copy(json_object_get(from, member)));
}

json_t *options_record(const json_t *request, uid_t installer)
{
	json_t *note = json_pack("{s:I}", "installer", (json_int_t)installer);
	json_t *bindings, *value;
	const char *name;
	void *next;

	for (size_t i = 0; i < KEEL_COUNT(options); i++)
		member_copy(note, request, options[i].member);
	member_copy(note, request, "stand_in");
	/* An imported map is kept like any other, also when the extension that shared it is gone. */
	bindings = json_object_get(note, "bindings");
	json_object_foreach_safe(bindings, next, name, value)
		if (!strncmp(name, "map:", 4))
			json_object_del(bindings, name);
	return note;
}

json_t *options_recover(const json_t *extension)
{
	const bool unlimited = member_number(extension, "rate") == OSNC_SPINE_RATE_MAX &&
			       member_number(extension, "burst") >= UINT32_MAX - 1;
	json_t *note = json_object(), *handler;
	size_t i;

	member_copy(note, extension, "priority");
	member_copy(note, extension, "on_failure");
	member_copy(note, extension, "match");
	if (!unlimited) {
		member_copy(note, extension, "rate");
		member_copy(note, extension, "burst");
	}
	json_array_foreach(json_object_get(extension, "handlers"), i, handler)
		json_object_set_new(note, "tick", json_copy(json_object_get(handler, "interval")));
	return note;
}

json_t *options_select(const json_t *note, const json_t *request, uid_t caller)
{
	json_t *kept = json_object();

	for (size_t i = 0; i < KEEL_COUNT(options); i++) {
		json_t *given = json_object_get(request, options[i].member), *value;
		const char *name;

		if (given && !options[i].table)
			continue;
		member_copy(kept, note, options[i].member);
		json_object_foreach(given, name, value)
			json_object_del(json_object_get(kept, options[i].member), name);
	}
	if (caller && member_number(note, "installer") != caller)
		json_object_del(kept, "bindings");
	return kept;
}

void options_format(const json_t *note, struct keel_buffer *out)
{
	for (size_t i = 0; i < KEEL_COUNT(options); i++) {
		json_t *value = json_object_get(note, options[i].member);
		const char *flag = options[i].flag, *text = json_string_value(value), *name;
		json_t *each;

		if (!flag)
			continue;
		json_object_foreach(value, name, each)
			if (json_is_string(each))
				keel_buffer_printf(out, " %s %s=%s", flag, name, json_string_value(each));
		if (json_is_integer(value))
			keel_buffer_printf(out, " %s %" JSON_INTEGER_FORMAT, flag, json_integer_value(value));
		else if (text && strchr(text, ' '))
			keel_buffer_printf(out, " %s '%s'", flag, text);
		else if (text)
			keel_buffer_printf(out, " %s %s", flag, text);
	}
}
