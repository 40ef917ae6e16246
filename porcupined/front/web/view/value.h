/* SPDX-License-Identifier: GPL-2.0-or-later */
/* JSON values as plain text, for the files of the view. */
#ifndef PORCUPINED_FRONT_WEB_VIEW_VALUE_H
#define PORCUPINED_FRONT_WEB_VIEW_VALUE_H

#include "porcupined/front/web/view/view.h"
#include "tools/lib/keel/cleanup.h"

const json_t *value_get(const json_t *row, const char *key);
/* Each appends to out and returns all of it. separator joins the elements of an array. */
const char *value_format(struct keel_buffer *out, const json_t *value, const char *separator);
/* Adds name=value to a URL, unless the value is empty. */
const char *value_query_add(struct keel_buffer *out, const char *name, const char *value);
/* The cause in the answer to a failed command, which may be NULL, as a sentence; it may lie in out. */
const char *value_error(struct keel_buffer *out, const struct visit *visit, int status, const json_t *answer);

/* Returns "" if out of memory. */
static inline const char *value_text(struct keel_buffer *buffer)
{
	return keel_buffer_text(buffer) ?: "";
}

#endif
