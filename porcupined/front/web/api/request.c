// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/api/request.h"

#include <event2/http.h>
#include <event2/keyvalq_struct.h>
#include <string.h>

#include "porcupined/node/command/parameter.h"
#include "tools/lib/keel/cleanup.h"

#define BOM "\xef\xbb\xbf"

/* The path names the verb, and the checks of the method rely on that. */
static json_t *request_finish(const struct admin_verb *verb, json_t *request, struct keel_buffer *error)
{
	const json_t *given = json_object_get(request, "verb");
	json_auto_t *name = json_string(verb->name);

	if (given && !json_equal(given, name)) {
		keel_buffer_printf(error, "\"verb\" differs from the path's %s", verb->name);
		return NULL;
	}
	if (json_object_set(request, "verb", name))
		return NULL;
	return json_incref(request);
}

/* A value of the wrong form stays a string, for parameters_validate() to refuse. */
static json_t *value_parse(const struct admin_verb *verb, const struct evkeyval *field)
{
	struct parameter parameter;
	json_t *value;

	if (!parameter_find(verb->parameters, field->key, &parameter))
		return json_string(field->value);
	if (parameter.schema && !strcmp(parameter.schema, "string"))
		return json_string(field->value);
	value = json_loads(field->value, JSON_DECODE_ANY, NULL);
	return value ? value : json_string(field->value);
}

static bool field_is_item(const struct admin_verb *verb, const struct evkeyval *field)
{
	struct parameter parameter;

	if (!parameter_find(verb->parameters, field->key, &parameter))
		return false;
	return parameter.schema && !strcmp(parameter.schema, "array");
}

/* An array repeats its name for each item, which is OpenAPI's default style. Returns 0 or -1. */
static int field_add(const struct admin_verb *verb, const struct evkeyval *field, json_t *request)
{
	if (!field_is_item(verb, field))
		return json_object_set_new(request, field->key, value_parse(verb, field));
	if (!json_object_get(request, field->key))
		json_object_set_new(request, field->key, json_array());
	return json_array_append_new(json_object_get(request, field->key), json_string(field->value));
}

json_t *api_request_from_query(const struct admin_verb *verb, const char *query, struct keel_buffer *error)
{
	KEEL_CLEANUP(evhttp_clear_headers) struct evkeyvalq fields = { 0 };
	json_auto_t *request = json_object();

	if (strstr(query, "%00") || evhttp_parse_query_str(query, &fields)) {
		keel_buffer_puts(error, "the query is not of the form NAME=TEXT&NAME=TEXT");
		return NULL;
	}
	for (const struct evkeyval *field = fields.tqh_first; field; field = field->next.tqe_next) {
		if (json_object_get(request, field->key) && !field_is_item(verb, field)) {
			keel_buffer_printf(error, "\"%.64s\" is repeated", field->key);
			return NULL;
		}
		if (field_add(verb, field, request)) {
			keel_buffer_printf(error, "\"%.64s\" is not UTF-8", field->key);
			return NULL;
		}
	}
	return request_finish(verb, request, error);
}

json_t *api_request_from_body(const struct admin_verb *verb, const char *body, size_t len, struct keel_buffer *error)
{
	json_auto_t *request = NULL;
	json_error_t why;

	if (!len)
		return api_request_from_query(verb, "", error);
	if (len >= strlen(BOM) && !memcmp(body, BOM, strlen(BOM))) {
		body += strlen(BOM);
		len -= strlen(BOM);
	}
	if (memchr(body, '\0', len)) {
		keel_buffer_puts(error, "the body contains NUL bytes, as UTF-16 does: send UTF-8");
		return NULL;
	}
	request = json_loadb(body, len, JSON_REJECT_DUPLICATES, &why);
	if (!request) {
		keel_buffer_printf(error, "the body is not JSON: %s at byte %d", why.text, why.position);
		return NULL;
	}
	if (!json_is_object(request)) {
		keel_buffer_puts(error, "the body is not a JSON object");
		return NULL;
	}
	return request_finish(verb, request, error);
}
