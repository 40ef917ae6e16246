// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/web/api/openapi.h"

#include <string.h>

#include "porcupined/node/command/verb.h"
#include "porcupined/node/command/parameter.h"
#include "porcupined/front/web/api/api.h"
#include "porcupined/front/web/api/error.h"
#include "porcupined/front/web/api/schema.h"
#include "tools/lib/keel/cleanup.h"

static const char frame[] =
	"{\"openapi\": \"3.0.3\","
	" \"info\": {\"title\": \"Porcupine\", \"version\": \"" OSNC_VERSION "\"},"
	" \"security\": [{\"token\": []}], \"paths\": {},"
	" \"components\": {"
	"  \"securitySchemes\": {\"token\": {\"type\": \"http\", \"scheme\": \"bearer\"}},"
	"  \"schemas\": {\"Answer\": {\"type\": \"object\", \"required\": [\"ok\"], \"additionalProperties\": true,"
	"   \"properties\": {\"ok\": {\"type\": \"boolean\"}, \"error\": {\"type\": \"string\"}}}}}}";

static json_t *content_build(json_t *schema)
{
	return json_pack("{s:{s:o}}", "application/json", "schema", schema);
}

static json_t *response_build(const char *description, json_t *schema)
{
	return json_pack("{s:s, s:o}", "description", description, "content", content_build(schema));
}

static json_t *result_build(const struct admin_verb *verb)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer type = { 0 };
	const char *members = schema_row_find(schema_results, verb->name);

	if (!members)
		return json_pack("{s:s}", "$ref", "#/components/schemas/Answer");
	/* A result's own member of the same name replaces the general one. */
	keel_buffer_printf(&type, "{ok:bool warnings?:[Warning] %s}", members);
	return keel_buffer_text(&type) ? schema_build(keel_buffer_text(&type)) : NULL;
}

static json_t *parameter_build(const struct admin_verb *verb, const struct parameter *parameter)
{
	const struct schema_parameter *row = schema_parameter_find(verb->name, parameter->name);
	const char *type = row && row->type ? schema_row_find(schema_types, row->type) : NULL;
	json_t *schema = type ? schema_build(type) : json_pack("{s:s*}", "type", parameter->schema);

	if (row)
		json_object_set_new(schema, "description",
				    json_sprintf("%s%s", row->description,
						 parameter->is_privileged ? " Only for the role administrator." : ""));
	if (parameter->schema && !strcmp(parameter->schema, "array"))
		json_object_set_new(schema, "items", json_pack("{s:s}", "type", "string"));
	return schema;
}

static json_t *body_build(const struct admin_verb *verb)
{
	json_auto_t *properties = json_object(), *required = json_array();
	struct parameter parameter;
	json_t *schema;

	for (const char *at = verb->parameters; parameter_next(&at, &parameter);) {
		json_object_set_new(properties, parameter.name, parameter_build(verb, &parameter));
		if (parameter.is_required)
			json_array_append_new(required, json_string(parameter.name));
	}
	/* OpenAPI 3.0 forbids an empty list of required members. */
	schema = json_pack("{s:s, s:O, s:O*, s:b}", "type", "object", "properties", properties, "required",
			   json_array_size(required) ? required : NULL, "additionalProperties", false);
	return json_pack("{s:b, s:o}", "required", json_array_size(required) > 0, "content", content_build(schema));
}

static json_t *query_build(const struct admin_verb *verb)
{
	json_t *rows = json_array();
	struct parameter parameter;

	for (const char *at = verb->parameters; parameter_next(&at, &parameter);)
		json_array_append_new(rows, json_pack("{s:s, s:s, s:b, s:o}", "name", parameter.name, "in", "query",
						      "required", parameter.is_required, "schema",
						      parameter_build(verb, &parameter)));
	return rows;
}

/* Takes over input. */
static json_t *operation_build(const struct admin_verb *verb, const char *prefix, const char *input_key, json_t *input)
{
	const struct principal limited = { .role = ROLE_ADMINISTRATOR, .domains = "example.org" };
	const char *role = role_name(verb->access & ACCESS_ROLE_MASK);
	const char *scope = access_is_offered(verb, &limited) ? "" : ", for all domains";

	return json_pack("{s:s+, s:[s%], s:s, s:o, s:o, s:{s:o, s:o}}", "operationId", prefix, verb->name, "tags",
			 verb->name, strcspn(verb->name, "."), "summary", verb->help, "description",
			 json_sprintf("Least role: %s%s.", role, scope), input_key, input, "responses", "200",
			 response_build("The result, as porcupinectl --json prints it.", result_build(verb)), "default",
			 response_build("The command has failed; \"error\" has the cause.",
					json_pack("{s:s}", "$ref", "#/components/schemas/Error")));
}

json_t *openapi_build(void)
{
	json_auto_t *document = json_loads(frame, 0, NULL);
	json_t *schemas = json_object_get(json_object_get(document, "components"), "schemas");
	const struct admin_verb *verb;

	json_object_set_new(schemas, "Error", api_error_schema());
	for (const struct schema_row *row = schema_types; row->names; row++)
		json_object_set_new(schemas, row->names, schema_build(row->text));
	for (size_t i = 0; (verb = console_command_at(i)); i++) {
		char path[128];
		json_t *item;

		if (access_is_local(verb))
			continue;
		item = json_pack("{s:o}", "post", operation_build(verb, "", "requestBody", body_build(verb)));
		if (verb->access & ACCESS_READS)
			json_object_set_new(item, "get",
					    operation_build(verb, "get.", "parameters", query_build(verb)));
		snprintf(path, sizeof(path), API_PATH "%s", verb->name);
		if (json_object_set_new(json_object_get(document, "paths"), path, item))
			return NULL;
	}
	return json_incref(document);
}
