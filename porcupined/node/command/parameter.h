/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The members of a verb's request. Validation, authorization, the log and the OpenAPI document all read them. No I/O. */
#ifndef PORCUPINED_NODE_COMMAND_PARAMETER_H
#define PORCUPINED_NODE_COMMAND_PARAMETER_H

#include <jansson.h>
#include <stdbool.h>

#include "tools/lib/keel/buffer.h"

/*
 * A verb declares them as words NAME[:TYPE][MARK]. The default type is text. The marks:
 *   !  required
 *   *  only for administrators
 *   ?  a flag with which the verb only shows, as to every role
 *
 * X(constant, TYPE, type in JSON Schema, whether it must be in the principal's domains)
 */
#define PARAMETER_TYPES(X)                                                                                             \
	X(TEXT, "text", "string", false)                                                                               \
	X(SECRET, "secret", "string", false) /* never logged */                                                        \
	X(TEXTS, "texts", "array", false)                                                                              \
	X(FLAG, "flag", "boolean", false)                                                                              \
	X(INTEGER, "integer", "integer", false)                                                                        \
	X(JSON, "json", NULL, false)          /* the verb validates it */                                              \
	X(ACCOUNT, "account", "string", true) /* the address on which the verb acts */                                 \
	X(ADDRESS, "address", "string", true) /* another address, or @DOMAIN */                                        \
	X(ADDRESSES, "addresses", "array", true)                                                                       \
	X(DOMAINS, "domains", "array", true) /* of a listing; the default is all of the principal's */                 \
	X(DOMAIN, "domain", "string", true)

enum parameter_type {
#define X(constant, name, schema, is_scoped) PARAMETER_##constant,
	PARAMETER_TYPES(X)
#undef X
};

struct parameter {
	char name[32];
	enum parameter_type type;
	const char *schema;
	bool is_scoped, is_required, is_privileged, only_shows;
};

/* Reads the next word of a declaration, which may be NULL. Returns false at its end. */
bool parameter_next(const char **at, struct parameter *out);
bool parameter_find(const char *declaration, const char *name, struct parameter *out);
/* Refuses unknown, missing and mistyped members, which a verb might ignore. Returns 0, or -EINVAL with error. */
int parameters_validate(const char *declaration, json_t *request, struct keel_buffer *error);

#endif
