// SPDX-License-Identifier: GPL-2.0-or-later
/* Turns a command line into a request, and has the readers of the common kinds of arguments. */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"
#include "tools/porcupinectl/command.h"

int usage_fail(struct keel_buffer *error, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	keel_buffer_vprintf(error, format, arguments);
	va_end(arguments);
	return -EINVAL;
}

bool member_is_given(const json_t *object, const char *name)
{
	return json_object_get(object, name);
}

const char *member_text(const json_t *object, const char *name)
{
	return json_string_value(json_object_get(object, name));
}

/* ---- readers ---- */

int text_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	if (json_object_set_new(request, member, json_string(text)))
		return usage_fail(error, "the %s is not UTF-8", member);
	return 0;
}

/* For a value that is not sent, such as a file's name. */
int bytes_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	return json_object_set_new(request, member, json_string_nocheck(text)) ? -ENOMEM : 0;
}

int flag_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	return json_object_set_new(request, member, json_true()) ? -ENOMEM : 0;
}

int negation_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	return json_object_set_new(request, member, json_false()) ? -ENOMEM : 0;
}

int item_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	if (!member_is_given(request, member) && json_object_set_new(request, member, json_array()))
		return -ENOMEM;
	if (json_array_append_new(json_object_get(request, member), json_string(text)))
		return usage_fail(error, "%s is not UTF-8", text);
	return 0;
}

int number_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	uint64_t number;

	if (keel_number_parse(text, KEEL_DECIMAL, INT64_MAX, &number))
		return usage_fail(error, "%s is not a number", text);
	return json_object_set_new(request, member, json_integer((json_int_t)number)) ? -ENOMEM : 0;
}

/* 0 selects the verb's default. */
int nonzero_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	const int ret = number_read(request, member, text, error);

	if (!json_integer_value(json_object_get(request, member)))
		json_object_del(request, member);
	return ret;
}

/* The path becomes absolute, since the daemon has another working directory. */
int path_read(json_t *request, const char *member, const char *text, struct keel_buffer *error)
{
	char here[PATH_MAX], path[2 * PATH_MAX];

	if (!*text)
		return usage_fail(error, "the path is empty");
	if (text[0] == '/' || !getcwd(here, sizeof(here)))
		here[0] = '\0';
	if (snprintf(path, sizeof(path), "%s%s%s", here, *here ? "/" : "", text) >= (int)sizeof(path))
		return -ENAMETOOLONG;
	return text_read(request, member, path, error);
}

/* ---- the command line ---- */

static int option_read(const struct command *command, const struct given *given, size_t index, json_t *target,
		       struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer cause = { 0 };
	const struct argument *argument = &command->arguments[index];
	const struct keel_option *row = &command->sub.rows[index];
	int ret = 0;

	if (row->type == KEEL_OPTION_FLAG && given->options[index].flag)
		ret = argument->read(target, argument->member, NULL, &cause);
	if (row->type == KEEL_OPTION_STRING && given->options[index].text)
		ret = argument->read(target, argument->member, given->options[index].text, &cause);
	if (row->type == KEEL_OPTION_STRINGS)
		for (const char **text = given->options[index].texts; !ret && text && *text; text++)
			ret = argument->read(target, argument->member, *text, &cause);
	if (ret)
		keel_buffer_printf(error, "--%s: %s", row->name, cause.len ? keel_buffer_text(&cause) : strerror(-ret));
	return ret;
}

int request_build(const struct command *command, const struct given *given, char **operands, json_t *request,
		  json_t *local, struct keel_buffer *error)
{
	int ret = json_object_update_new(request, json_loads(command->defaults, 0, NULL)) ? -ENOMEM : 0;
	size_t index = 0;

	for (; !ret && index < command->sub.n; index++)
		ret = option_read(command, given, index, command->arguments[index].is_local ? local : request, error);
	for (; !ret && *operands; operands++) {
		const struct argument *argument = &command->arguments[index];

		ret = argument->read(argument->is_local ? local : request, argument->member, *operands, error);
		/* The last operand may be repeated. */
		if (index + 1 < command->n_arguments)
			index++;
	}
	if (ret || !command->prepare)
		return ret;
	return command->prepare(request, local, error);
}
