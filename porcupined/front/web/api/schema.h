/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The types of the API, in a short notation, and as JSON Schema. No I/O. */
#ifndef PORCUPINED_FRONT_WEB_API_SCHEMA_H
#define PORCUPINED_FRONT_WEB_API_SCHEMA_H

#include <jansson.h>
#include <stdbool.h>

/*
 * An object is a list of members NAME[?][:TYPE], where ? marks one that may be absent and the default type is text.
 * +Name inserts the members of a named object. The types:
 *   text, int, num, bool, any, or a Name
 *   {MEMBERS}  an object
 *   [TYPE]     an array
 *   <TYPE>     an object with any keys
 *   (a|b)      one of these texts
 *   TYPE~      or null
 */
struct schema_row {
	const char *names; /* separated by spaces; NULL ends a table */
	const char *text;
};

struct schema_parameter {
	const char *name;
	const char *verbs; /* separated by spaces; NULL is any, and comes last */
	const char *description;
	const char *type; /* a Name, if that is narrower than the declared type */
};

extern const struct schema_row schema_types[];   /* a type for each Name */
extern const struct schema_row schema_results[]; /* the members of each verb's result */

/* Both return NULL if there is none. */
const char *schema_row_find(const struct schema_row *rows, const char *name);
const struct schema_parameter *schema_parameter_find(const char *verb, const char *name);
/* Converts a type, for OpenAPI 3.0. */
json_t *schema_build(const char *type);
bool schema_names_contain(const char *names, const char *name);

#endif
