/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * An event as a line of a trace file: Unix microseconds, the kind, and TRACE_FIELDS, separated by tabs. Values are
 * escaped as in the log, so a record is printable UTF-8. No I/O.
 */
#ifndef PORCUPINED_NODE_TRACE_RECORD_H
#define PORCUPINED_NODE_TRACE_RECORD_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "porcupined/node/trace/event.h"

enum {
#define X(member, key, compared) TRACE_FIELD_##member,
	TRACE_FIELDS(X)
#undef X
		TRACE_FIELD_COUNT
};

#define TRACE_VALUE_SIZE 512 /* a longer value is cut, in a record and in a key alike */
#define TRACE_RECORD_MAX ((TRACE_FIELD_COUNT + 2) * TRACE_VALUE_SIZE)

/* Returns the length, with the line feed. */
size_t trace_record_format(char record[TRACE_RECORD_MAX], uint64_t time, const struct trace_event *event);
/* Prepares an operator's text for trace_record_matches(). */
void trace_key_init(char key[TRACE_VALUE_SIZE], const char *text);
/*
 * Whether a compared field equals the key, apart from case and angle brackets. The key "@DOMAIN" matches the end of a
 * field. 'line' has no line feed, here and below.
 */
bool trace_record_matches(const char *line, size_t len, const char *key);
/* Whether the record has one of the references that occur in 'refs'. */
bool trace_record_has_ref(const char *line, size_t len, const char *refs);
/* A new object with "time" (Unix seconds), "event" and the fields that are not empty; NULL for a damaged record. */
json_t *trace_record_json(const char *line, size_t len);

#endif
