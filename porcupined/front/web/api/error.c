// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/api/error.h"

#include <errno.h>
#include <stdio.h>

#include "porcupined/node/command/verb.h"
#include "porcupined/node/command/parameter.h"
#include "tools/lib/keel/cleanup.h"

#define OPTION_CHARACTERS "abcdefghijklmnopqrstuvwxyz0123456789-"

/* The first row of the status that has the error, or none. The last row takes the rest. */
static const struct {
	int status, error;
	const char *code;
} codes[] = {
	{ 400, EDQUOT, "limit_exceeded" }, { 400, 0, "invalid" },           { 401, 0, "unauthenticated" },
	{ 403, 0, "forbidden" },           { 404, 0, "not_found" },         { 405, 0, "needs_post" },
	{ 409, EEXIST, "exists" },         { 409, ENOTEMPTY, "not_empty" }, { 409, ESTALE, "changed_meanwhile" },
	{ 409, 0, "wrong_state" },         { 429, 0, "too_many_requests" }, { 503, 0, "unavailable" },
	{ 504, 0, "unconfirmed" },         { 507, 0, "disk_full" },         { 500, 0, "internal" },
};

void api_error_set_code(json_t *answer, int status, int error)
{
	size_t i = 0;

	while (i + 1 < KEEL_COUNT(codes) && (codes[i].status != status || (codes[i].error && codes[i].error != -error)))
		i++;
	json_object_set_new(answer, "code", json_string(codes[i].code));
}

void api_error_translate(json_t *answer, const struct admin_verb *verb)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	const char *at = json_string_value(json_object_get(answer, "error")), *option;
	struct parameter parameter;

	/* The options of another command stay as they are. */
	if (!at || strstr(at, "porcupinectl "))
		return;
	while ((option = strstr(at, " --"))) {
		const size_t len = strspn(option + 1, OPTION_CHARACTERS);
		char name[sizeof(parameter.name)];

		snprintf(name, sizeof(name), "%.*s", (int)(len - strlen("--")), option + strlen(" --"));
		for (char *dash; (dash = strchr(name, '-'));)
			*dash = '_';
		keel_buffer_append(&text, at, (size_t)(option + 1 - at));
		if (parameter_find(verb->parameters, name, &parameter))
			keel_buffer_printf(&text, "\"%s\"", name);
		else
			keel_buffer_append(&text, option + 1, len);
		at = option + 1 + len;
	}
	if (text.len && !keel_buffer_puts(&text, at))
		json_object_set_new(answer, "error", json_string(keel_buffer_text(&text)));
}

json_t *api_error_schema(void)
{
	json_t *names = json_array();

	for (size_t i = 0; i < KEEL_COUNT(codes); i++)
		json_array_append_new(names, json_string(codes[i].code));
	return json_pack("{s:s, s:[sss], s:{s:{s:s, s:[b]}, s:{s:s}, s:{s:s, s:o}}}", "type", "object", "required",
			 "ok", "error", "code", "properties", "ok", "type", "boolean", "enum", false, "error", "type",
			 "string", "code", "type", "string", "enum", names);
}
