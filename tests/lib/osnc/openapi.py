# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares answers with the OpenAPI document. Unlike a client, it also refuses a member that is not described."""
import jsonschema

PREFIX = "/api/v1/"


def schema_tighten(schema):
	"""Turns OpenAPI 3.0's dialect into JSON Schema."""
	if isinstance(schema, list):
		return list(map(schema_tighten, schema))
	if not isinstance(schema, dict):
		return schema
	tight = {key: schema_tighten(value) for key, value in schema.items()}
	if tight.get("type") == "object" and "properties" in tight:
		tight.setdefault("additionalProperties", False)
	return {"anyOf": [tight, {"type": "null"}]} if tight.pop("nullable", None) else tight


class Description:
	def __init__(self, document):
		self.document = schema_tighten(document)

	def faults(self, verb, answer):
		path = self.document["paths"].get(PREFIX + verb)
		if answer.get("ok"):
			schema = path["post"]["responses"]["200"]["content"]["application/json"]["schema"]
		else:
			schema = {"$ref": "#/components/schemas/Error"}
		validator = jsonschema.Draft4Validator({**schema, "components": self.document["components"]})
		return [f"{verb}: {'.'.join(str(step) for step in error.absolute_path if not isinstance(step, int))}: {error.message}"
			for error in validator.iter_errors(answer)]
