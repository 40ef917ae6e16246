// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/command/refusal.h"

#include <errno.h>
#include <string.h>

#include "tools/lib/keel/buffer.h"
#include "tools/lib/keel/cleanup.h"

/* The last row of a status is its general one. An error without a row counts as EINVAL. */
static const struct code {
	const char *name;
	int status;
	int errors[5];
} codes[] = {
	{ "limit_exceeded", 400, { EDQUOT } },
	{ "invalid", 400, { EINVAL } },
	{ "unauthenticated", 401 },
	{ "forbidden", 403, { EACCES } },
	{ "not_found", 404, { ENOENT } },
	{ "needs_post", 405 },
	{ "exists", 409, { EEXIST } },
	{ "not_empty", 409, { ENOTEMPTY } },
	{ "changed_meanwhile", 409, { ESTALE } },
	{ "wrong_state", 409, { EPERM } },
	{ "too_many_requests", 429 },
	{ "unavailable", 503, { EAGAIN, EBUSY, ECANCELED, EROFS, ENODATA } },
	{ "unconfirmed", 504, { ETIMEDOUT } },
	{ "disk_full", 507, { ENOSPC } },
	{ "internal", 500, { ENOMEM, EIO } },
};
static const struct code *const invalid = &codes[1];

static const struct code *code_of_error(int error)
{
	for (size_t i = 0; i < KEEL_COUNT(codes); i++)
		for (size_t k = 0; k < KEEL_COUNT(codes[i].errors) && codes[i].errors[k]; k++)
			if (codes[i].errors[k] == -error)
				return &codes[i];
	return invalid;
}

static const struct code *code_of_answer(const json_t *answer)
{
	const char *name = json_string_value(json_object_get(answer, "code")) ?: "";

	for (size_t i = 0; i < KEEL_COUNT(codes); i++)
		if (!strcmp(codes[i].name, name))
			return &codes[i];
	return invalid;
}

void refusal_set_code(json_t *answer, int error)
{
	json_object_set_new(answer, "code", json_string(code_of_error(error)->name));
}

void refusal_set_status(json_t *answer, int status)
{
	if (json_object_get(answer, "code") && code_of_answer(answer)->status == status)
		return;
	for (size_t i = 0; i < KEEL_COUNT(codes); i++)
		if (codes[i].status == status)
			json_object_set_new(answer, "code", json_string(codes[i].name));
}

int refusal_error(const json_t *answer)
{
	return -(code_of_answer(answer)->errors[0] ?: EINVAL);
}

int refusal_status(int error)
{
	return error ? code_of_error(error)->status : 200;
}

json_t *refusal_codes(void)
{
	json_t *names = json_array();

	for (size_t i = 0; i < KEEL_COUNT(codes); i++)
		json_array_append_new(names, json_string(codes[i].name));
	return names;
}

json_t *refusal_new(int error, const struct remedy *remedy, const char *format, ...)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
	va_list arguments;
	json_t *answer;

	va_start(arguments, format);
	keel_buffer_vprintf(&text, format, arguments);
	va_end(arguments);
	answer = keel_control_refusal("%s", keel_buffer_text(&text) ?: strerror(-error));
	refusal_set_code(answer, error);
	if (remedy && remedy->parameter)
		json_object_set_new(answer, "remedy", json_pack("{s:s}", "parameter", remedy->parameter));
	if (remedy && remedy->command)
		json_object_set_new(answer, "remedy",
				    json_pack("{s:s, s:[s*]}", "command", remedy->command, "arguments",
					      *remedy->argument ? remedy->argument : NULL));
	return answer;
}
