// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/view/value.h"

#include <ctype.h>

#define KEY_SIZE 64

const json_t *value_get(const json_t *row, const char *key)
{
	return json_is_string(row) ? row : json_object_get(row, key);
}

const char *view_text(const json_t *row, const char *key)
{
	return json_string_value(value_get(row, key)) ?: "";
}

json_int_t view_integer(const json_t *row, const char *key)
{
	return json_integer_value(value_get(row, key));
}

const char *value_error(struct keel_buffer *out, const struct visit *visit, int status, const json_t *answer)
{
	const char *text = view_holds(answer, "error") ? view_text(answer, "error") : "out of memory";
	const char *rest = text + strspn(text, "abcdefghijklmnopqrstuvwxyz");

	/* Causes and remedies that are written for operators do not help a user. */
	if (visit->is_portal && status >= 500)
		return "The mail service cannot do this right now. Try again in a minute, and check whether your change was saved.";
	if (visit->is_portal && (json_object_get(answer, "remedy") || strstr(text, "porcupinectl")))
		return "The mail service cannot do this for your account. Contact its administrator.";
	/* An address, a setting or a refused value at the start keeps its case. */
	if (*rest == ' ' && strncmp(rest, " is not a", strlen(" is not a")) != 0)
		keel_buffer_putc(out, (uint8_t)toupper(*text++));
	keel_buffer_puts(out, text);
	keel_buffer_putc(out, '.');
	return value_text(out);
}

static bool value_is_set(const json_t *value)
{
	if (json_is_number(value))
		return json_number_value(value) != 0;
	return json_is_true(value) || json_string_length(value) || json_array_size(value);
}

bool view_holds(const json_t *row, const char *condition)
{
	char key[KEY_SIZE];
	const char *equals;
	bool negated;

	if (!condition)
		return true;
	negated = *condition == '!';
	condition += negated;
	equals = strchr(condition, '=');
	if (!equals)
		return value_is_set(value_get(row, condition)) != negated;
	snprintf(key, sizeof(key), "%.*s", (int)(equals - condition), condition);
	return (strcmp(view_text(row, key), equals + 1) == 0) != negated;
}

static void scalar_format(struct keel_buffer *out, const json_t *value)
{
	if (json_is_string(value))
		keel_buffer_puts(out, json_string_value(value));
	else if (json_is_integer(value))
		keel_buffer_printf(out, "%lld", json_integer_value(value));
	else if (json_is_real(value))
		keel_buffer_printf(out, "%.4g", json_real_value(value));
	else if (json_is_boolean(value))
		keel_buffer_puts(out, json_is_true(value) ? "yes" : "no");
}

const char *value_format(struct keel_buffer *out, const json_t *value, const char *separator)
{
	scalar_format(out, value);
	for (size_t i = 0; i < json_array_size(value); i++) {
		keel_buffer_puts(out, i ? separator : "");
		scalar_format(out, json_array_get(value, i));
	}
	return value_text(out);
}

static void percent_encode(struct keel_buffer *out, const char *text)
{
	for (const uint8_t *at = (const uint8_t *)text; *at; at++)
		if (isalnum(*at) || strchr("-._@", *at))
			keel_buffer_putc(out, *at);
		else
			keel_buffer_printf(out, "%%%02X", *at);
}

const char *value_query_add(struct keel_buffer *out, const char *name, const char *value)
{
	if (*value) {
		keel_buffer_printf(out, "%c%s=", strchr(value_text(out), '?') ? '&' : '?', name);
		percent_encode(out, value);
	}
	return value_text(out);
}

static const char *template_expand(struct keel_buffer *out, const struct visit *visit, const char *template,
				   const json_t *row, bool is_url)
{
	const char *open, *close;

	while ((open = strchr(template, '{')) && (close = strchr(open, '}'))) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };
		char key[KEY_SIZE];

		keel_buffer_append(out, template, (size_t)(open - template));
		snprintf(key, sizeof(key), "%.*s", (int)(close - open - 1), open + 1);
		value_format(&text, value_get(row, key) ?: json_object_get(visit->fields, key), ", ");
		if (is_url)
			percent_encode(out, value_text(&text));
		else
			keel_buffer_puts(out, value_text(&text));
		template = close + 1;
	}
	keel_buffer_puts(out, template);
	return value_text(out);
}

const char *view_expand(struct keel_buffer *out, const struct visit *visit, const char *template, const json_t *row)
{
	return template_expand(out, visit, template, row, false);
}

const char *view_url(struct keel_buffer *out, const struct visit *visit, const char *template, const json_t *row)
{
	return template_expand(out, visit, template, row, true);
}

void view_size(struct keel_buffer *out, json_int_t bytes)
{
	static const char *const units[] = { "B", "KiB", "MiB", "GiB", "TiB", "PiB" };
	double value = (double)bytes;
	size_t unit = 0;

	for (; value >= 1024 && unit < KEEL_COUNT(units) - 1; unit++)
		value /= 1024;
	keel_buffer_printf(out, "%.*f %s", unit > 0, value, units[unit]);
}
