// SPDX-License-Identifier: GPL-2.0-or-later
/* The fields of a form: their markup, and their conversion to and from JSON. */
#include <ctype.h>

#include "porcupined/node/command/pasted.h"
#include "porcupined/front/web/view/value.h"
#include "tools/lib/keel/number.h"

static bool field_is_password(const struct view_field *field)
{
	return field->input == VIEW_INPUT_PASSWORD || field->input == VIEW_INPUT_NEW_PASSWORD;
}

static bool field_is_required(const struct view_field *field)
{
	return !field->optional && !field->keep_empty && field->input != VIEW_INPUT_CHECK;
}

/* Leaves the tag open. */
static void control_begin(struct visit *visit, const struct view_field *field, const char *tag)
{
	view_append(visit, "<%s id='f-%s' name='%s'", tag, field->name, field->name);
	if (field_is_required(field))
		view_append(visit, " required");
	if (field->hint)
		view_append(visit, " aria-describedby='h-%s'", field->name);
}

static void control_append(struct visit *visit, const struct view_field *field, const char *value)
{
	/* Not type=email: browsers then refuse or rewrite international addresses. */
	static const char *const inputs[] = {
		[VIEW_INPUT_TEXT] = "input autocapitalize=none",
		[VIEW_INPUT_ADDRESS] = "input inputmode=email autocapitalize=none spellcheck=false",
		[VIEW_INPUT_PASSWORD] = "input type=password autocomplete=current-password",
		[VIEW_INPUT_NEW_PASSWORD] = "input type=password autocomplete=new-password",
		[VIEW_INPUT_NUMBER] = "input inputmode=numeric",
		[VIEW_INPUT_DATE] = "input type=date",
	};

	switch (field->input) {
	case VIEW_INPUT_AREA:
	case VIEW_INPUT_LIST:
		control_begin(visit, field, "textarea");
		view_append(visit, " rows=%s>\n%s</textarea>",
			    field->input == VIEW_INPUT_AREA ? "7" : "4 autocapitalize=none spellcheck=false", value);
		break;
	case VIEW_INPUT_CHECK:
		control_begin(visit, field, "input type=checkbox");
		view_append(visit, " value=yes%s>", *value ? " checked" : "");
		break;
	case VIEW_INPUT_FILE:
		control_begin(visit, field, "input type=file");
		view_append(visit, ">");
		break;
	case VIEW_INPUT_CHOICE:
		control_begin(visit, field, "select");
		view_append(visit, ">");
		for (const struct view_choice *choice = field->choices; choice->value; choice++)
			view_append(visit, "<option value='%s'%s>%s", choice->value,
				    strcmp(choice->value, value) ? "" : " selected", choice->label);
		view_append(visit, "</select>");
		break;
	default:
		control_begin(visit, field, inputs[field->input]);
		view_append(visit, " value='%s'>", field_is_password(field) ? "" : value);
	}
}

static void field_append(struct visit *visit, const struct view_field *field)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer initial = { 0 };
	const char *value = visit_field(visit, field->name);

	if (field->input == VIEW_INPUT_KEY || field->input == VIEW_INPUT_HIDDEN) {
		view_append(visit, "<input type=hidden name='%s' value='%s'>", field->name, value);
		return;
	}
	if (field->value && !visit->post && !json_object_get(visit->fields, field->name))
		value = view_expand(&initial, visit, field->value, NULL);
	view_append(visit, "<div class=%s><label for='f-%s'>%s", field->input == VIEW_INPUT_CHECK ? "check" : "field",
		    field->name, field->label);
	if (field->optional && field->input != VIEW_INPUT_CHECK)
		view_append(visit, " <small>optional</small>");
	view_append(visit, "</label>");
	control_append(visit, field, value);
	if (field->hint)
		view_append(visit, "<p class=hint id='h-%s'>%s</p>", field->name, field->hint);
	view_append(visit, "</div>");
}

void view_fields(struct visit *visit, const struct view_field *fields)
{
	for (const struct view_field *field = fields; field && field->name; field++)
		if (visit->principal.role >= field->role && (visit->post || !field->overrides))
			field_append(visit, field);
}

void view_fields_preset(struct visit *visit, const json_t *answer)
{
	const char *key;
	json_t *value;

	json_object_foreach((json_t *)answer, key, value) {
		KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text = { 0 };

		if (json_object_get(visit->fields, key))
			continue;
		if (!json_is_false(value))
			value_format(&text, value, "\n");
		json_object_set_new(visit->fields, key, json_string(value_text(&text)));
	}
}

static json_t *text_trim(const char *text, size_t length)
{
	for (; length && isspace((uint8_t)*text); length--)
		text++;
	while (length && isspace((uint8_t)text[length - 1]))
		length--;
	return json_stringn(text, length);
}

static json_t *address_trim(const char *text, size_t length)
{
	KEEL_AUTO_FREE char *copy = strndup(text, length);

	return copy ? json_string(pasted_address(copy)) : NULL;
}

/* The commands would take "Jo Doe jo@example.org" for one address with spaces. */
static bool address_is_single(const char *text)
{
	if (*text == '"')
		return true;
	return !strpbrk(text, " \t,;") && strchr(text, '@') == strrchr(text, '@');
}

/* A comma between quotes, as in "Doe, Jo" <jo@example.org>, separates nothing. */
static size_t item_length(const char *text)
{
	bool quoted = false;
	size_t i;

	for (i = 0; text[i] && !strchr("\r\n", text[i]); i++) {
		if (text[i] == '"')
			quoted = !quoted;
		if (!quoted && strchr(",;\t", text[i]))
			return i;
	}
	return i;
}

static json_t *list_parse(const char *text)
{
	json_auto_t *items = json_array();

	while (*text) {
		const size_t length = item_length(text);
		json_auto_t *item = address_trim(text, length);

		if (!item)
			return NULL;
		if (json_string_length(item) && json_array_append(items, item))
			return NULL;
		text += length + (text[length] != '\0');
	}
	return keel_take(items);
}

static json_t *area_parse(const char *text)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer lines = { 0 };

	for (; *text; text++)
		if (*text != '\r')
			keel_buffer_putc(&lines, (uint8_t)*text);
	return lines.failed ? NULL : json_string(value_text(&lines));
}

static json_t *field_parse(const struct view_field *field, const char *text)
{
	switch (field->input) {
	case VIEW_INPUT_CHECK:
		return json_boolean(*text);
	case VIEW_INPUT_LIST:
		return list_parse(text);
	case VIEW_INPUT_AREA:
		return area_parse(text);
	case VIEW_INPUT_ADDRESS:
		return address_trim(text, strlen(text));
	case VIEW_INPUT_TEXT:
	case VIEW_INPUT_NUMBER:
		return text_trim(text, strlen(text));
	default:
		return json_string(text);
	}
}

/* Returns NULL, or the cause. */
static const char *field_read(const struct view_field *field, const char *text, json_t *request)
{
	uint64_t number;

	if (json_object_set_new(request, field->name, field_parse(field, text)))
		return "out of memory";
	if (!view_holds(request, field->name)) {
		if (field->optional && !field->keep_empty)
			json_object_del(request, field->name);
		return field_is_required(field) ? "a value is required" : NULL;
	}
	if (field->input == VIEW_INPUT_ADDRESS && !address_is_single(view_text(request, field->name)))
		return "enter one address, without spaces";
	if (field->input != VIEW_INPUT_NUMBER)
		return NULL;
	if (keel_number_parse(view_text(request, field->name), KEEL_DECIMAL, INT64_MAX, &number))
		return "the value is not a whole number";
	return json_object_set_new(request, field->name, json_integer((json_int_t)number)) ? "out of memory" : NULL;
}

bool view_fields_read(const struct visit *visit, const struct view_field *fields, json_t *request,
		      struct keel_buffer *error)
{
	for (const struct view_field *field = fields; field && field->name; field++) {
		const char *cause = field_read(field, visit_field(visit, field->name), request);

		if (cause) {
			keel_buffer_printf(error, "%s: %s.", field->label ?: field->name, cause);
			return false;
		}
	}
	return true;
}
