# SPDX-License-Identifier: GPL-2.0-or-later
"""Converts the notation of results and types to JSON Schema, for OpenAPI 3.0."""
import re
from typing import Any

from table import Entry

Json = dict[str, Any]
SCALARS = {"text": "string", "int": "integer", "num": "number", "bool": "boolean"}


def reference(name: str) -> Json:
	return {"$ref": f"#/components/schemas/{name}"}


def object_build(properties: Json, required: list[str]) -> Json:
	schema: Json = {"type": "object", "properties": properties}
	# OpenAPI 3.0 forbids an empty list of required members.
	if required:
		schema["required"] = required
	return schema


class Parser:
	def __init__(self, entry: Entry, types: dict[str, str], text: str) -> None:
		self.entry, self.types = entry, types
		self.tokens: list[str] = re.findall(r"[\w-]+|\S", text) + ["the end"]

	def take(self, symbol: str) -> bool:
		if self.tokens[0] != symbol:
			return False
		del self.tokens[0]
		return True

	def expect(self, symbol: str) -> None:
		if not self.take(symbol):
			self.entry.fail(f"a type has {self.tokens[0]} in place of {symbol}")

	def word(self) -> str:
		if not re.fullmatch(r"[\w-]+", self.tokens[0]):
			self.entry.fail(f"a type has {self.tokens[0]} in place of a name")
		return self.tokens.pop(0)

	def named(self, name: str) -> Json:
		if name not in self.types:
			self.entry.fail(f"type {name} not found: use {', '.join(SCALARS)}, any, or the name in a 'type' line")
		return schema_build(self.entry, self.types, self.types[name])

	def members(self) -> Json:
		properties: Json = {}
		required = []
		while not self.take("}"):
			if self.take("+"):
				inserted = self.named(self.word())
				properties.update(inserted["properties"])
				required += inserted.get("required", [])
				continue
			name = self.word()
			if not self.take("?"):
				required.append(name)
			properties[name] = self.type() if self.take(":") else {"type": "string"}
		return object_build(properties, required)

	def simple(self, word: str) -> Json:
		if word == "any":
			return {}
		if word in SCALARS:
			return {"type": SCALARS[word]}
		schema = self.named(word)
		# OpenAPI 3.0 ignores "nullable" beside a reference.
		return schema if self.tokens[0] == "~" else reference(word)

	def type(self) -> Json:
		if self.take("{"):
			schema = self.members()
		elif self.take("("):
			schema = {"type": "string", "enum": [self.word()]}
			while self.take("|"):
				schema["enum"].append(self.word())
			self.expect(")")
		elif self.take("["):
			schema = {"type": "array", "items": self.type()}
			self.expect("]")
		elif self.take("<"):
			schema = {"type": "object", "additionalProperties": self.type()}
			self.expect(">")
		else:
			schema = self.simple(self.word())
		if self.take("~"):
			schema["nullable"] = True
		return schema


def schema_build(entry: Entry, types: dict[str, str], text: str) -> Json:
	parser = Parser(entry, types, text)
	schema = parser.type()
	parser.expect("the end")
	return schema
