# SPDX-License-Identifier: GPL-2.0-or-later
"""The OpenAPI document. The web front adds the release and the codes of errors."""
from schema import Json, object_build, reference, schema_build
from table import JSON_TYPES, Tables, Verb

SCOPED_TYPES = {"account", "address", "addresses", "domain", "domains"}


def content(schema: Json) -> Json:
	return {"application/json": {"schema": schema}}


def parameter_describe(tables: Tables, verb: Verb, name: str) -> tuple[str, str]:
	"""Returns the name of a narrower type or "", and the description."""
	for entry in verb.entry, verb.group, tables.groups[0]:
		for line in entry.all("about"):
			found = entry.match(r"(?P<name>\w+) ?(?P<type>\w*): (?P<text>.+)", line, "PARAMETER [TYPE]: TEXT")
			if found["name"] == name:
				return found["type"], found["text"]
	for command in tables.commands.values():
		for option in command.options:
			if command.verb is verb and option.member == name:
				return "", option.help
	verb.entry.fail(f"the parameter {name} has no description: add the line 'about {name}: TEXT'")


def parameter_build(tables: Tables, types: dict[str, str], verb: Verb, name: str) -> Json:
	parameter = verb.parameters[name]
	narrower, description = parameter_describe(tables, verb, name)
	if parameter.mark == "*":
		description += " Only for the role administrator."
	schema: Json = {"description": description}
	if narrower:
		schema.update(schema_build(verb.entry, types, types.get(narrower, narrower)))
	elif JSON_TYPES[parameter.type]:
		schema["type"] = JSON_TYPES[parameter.type]
	if JSON_TYPES[parameter.type] == "array":
		schema["items"] = {"type": "string"}
	return schema


def path_build(tables: Tables, types: dict[str, str], verb: Verb) -> Json:
	only_reads = "view" in verb.access or "reads" in verb.access
	is_scoped = any(parameter.type in SCOPED_TYPES for parameter in verb.parameters.values())
	properties = {name: parameter_build(tables, types, verb, name) for name in verb.parameters}
	required = [name for name, parameter in verb.parameters.items() if parameter.mark == "!"]
	# A result's own member of the same name replaces the general one.
	general = "ok:bool warnings?:[Warning]" + ("" if only_reads else " changed?:bool")
	result = schema_build(verb.entry, types, f"{{{general} {verb.entry.get('result')}}}")
	operation = {
		"tags": [verb.name.partition(".")[0]],
		"summary": verb.summary,
		"description": f"Least role: {verb.role}{'' if is_scoped else ', for all domains'}.",
		"responses": {
			"200": {"description": "The result, as porcupinectl --json prints it.", "content": content(result)},
			"default": {"description": 'The command has failed; "error" has the cause.',
				    "content": content(reference("Error"))},
		},
	}
	body = {"required": bool(required),
		"content": content({**object_build(properties, required), "additionalProperties": False})}
	path: Json = {"post": {"operationId": verb.name, **operation, "requestBody": body}}
	if only_reads:
		query = [{"name": name, "in": "query", "required": name in required, "schema": schema}
			 for name, schema in properties.items()]
		path["get"] = {"operationId": f"get.{verb.name}", **operation, "parameters": query}
	return path


def document_build(tables: Tables) -> Json:
	rows = [(group, group.match(r"(?P<name>\w+): (?P<text>.+)", line, "NAME: TYPE"))
		for group in tables.groups for line in group.all("type")]
	types = {row["name"]: row["text"] for _, row in rows}
	schemas = {row["name"]: schema_build(group, types, row["text"]) for group, row in rows}
	schemas["Answer"]["additionalProperties"] = True
	schemas["Error"]["properties"]["ok"]["enum"] = [False]
	return {
		"openapi": "3.0.3",
		"info": {"title": "Porcupine"},
		"security": [{"token": []}],
		"paths": {f"/api/v1/{verb.name}": path_build(tables, types, verb)
			  for verb in tables.verbs.values() if verb.role},
		"components": {"securitySchemes": {"token": {"type": "http", "scheme": "bearer"}}, "schemas": schemas},
	}
