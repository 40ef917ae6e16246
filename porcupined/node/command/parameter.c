// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/command/parameter.h"

#include <errno.h>
#include <string.h>

#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"

#define WORD_ENDS " :!*?"

static const struct {
	const char *name, *schema;
	bool is_scoped;
} types[] = {
#define X(constant, name, schema, is_scoped) { name, schema, is_scoped },
	PARAMETER_TYPES(X)
#undef X
};

static enum parameter_type type_find(const char *name, size_t len)
{
	size_t i = 0;

	while (strlen(types[i].name) != len || memcmp(types[i].name, name, len) != 0) {
		i++;
		keel_assert(i < KEEL_COUNT(types));
	}
	return (enum parameter_type)i;
}

bool parameter_next(const char **at, struct parameter *out)
{
	const char *text = *at;
	size_t len;

	if (!text || !*text)
		return false;
	*out = (struct parameter){ .type = PARAMETER_TEXT };
	len = strcspn(text, WORD_ENDS);
	keel_assert(len && len < sizeof(out->name));
	memcpy(out->name, text, len);
	text += len;
	if (*text == ':') {
		len = strcspn(++text, WORD_ENDS);
		out->type = type_find(text, len);
		text += len;
	}
	out->schema = types[out->type].schema;
	out->is_scoped = types[out->type].is_scoped;
	out->is_required = *text == '!';
	out->is_privileged = *text == '*';
	out->only_shows = *text == '?';
	*at = text + strspn(text, WORD_ENDS);
	return true;
}

bool parameter_find(const char *declaration, const char *name, struct parameter *out)
{
	while (parameter_next(&declaration, out))
		if (!strcmp(out->name, name))
			return true;
	return false;
}

static bool value_is_texts(const json_t *value)
{
	for (size_t i = 0; i < json_array_size(value); i++)
		if (!json_is_string(json_array_get(value, i)))
			return false;
	return json_is_array(value);
}

/* Returns the kind of value that the type requires, or NULL if the value is one. */
static const char *value_mismatch(const json_t *value, enum parameter_type type)
{
	switch (type) {
	case PARAMETER_JSON:
		return NULL;
	case PARAMETER_FLAG:
		return json_is_boolean(value) ? NULL : "true or false";
	case PARAMETER_INTEGER:
		return json_is_integer(value) ? NULL : "an integer";
	case PARAMETER_TEXTS:
	case PARAMETER_ADDRESSES:
	case PARAMETER_DOMAINS:
		return value_is_texts(value) ? NULL : "an array of strings";
	default:
		return json_is_string(value) ? NULL : "a string";
	}
}

static int unknown_refuse(const char *declaration, const char *name, struct keel_buffer *error)
{
	struct parameter parameter;
	unsigned n = 0;

	keel_buffer_printf(error, "unknown parameter \"%.64s\": the command accepts", name);
	while (parameter_next(&declaration, &parameter))
		keel_buffer_printf(error, "%s %s", n++ ? "," : "", parameter.name);
	if (!n)
		keel_buffer_puts(error, " none");
	return -EINVAL;
}

int parameters_validate(const char *declaration, json_t *request, struct keel_buffer *error)
{
	struct parameter parameter;
	const char *name, *required;
	json_t *value;

	json_object_foreach(request, name, value) {
		if (!strcmp(name, "verb"))
			continue;
		if (!parameter_find(declaration, name, &parameter))
			return unknown_refuse(declaration, name, error);
		required = value_mismatch(value, parameter.type);
		if (required) {
			keel_buffer_printf(error, "\"%s\" is not %s", name, required);
			return -EINVAL;
		}
	}
	while (parameter_next(&declaration, &parameter)) {
		if (parameter.is_required && !json_object_get(request, parameter.name)) {
			keel_buffer_printf(error, "\"%s\" is missing", parameter.name);
			return -EINVAL;
		}
	}
	return 0;
}
