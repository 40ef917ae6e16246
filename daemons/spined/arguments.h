/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Turns the arguments of `spinectl device add` or `spinectl install`, as one line of text, into a request. Pure. */
#ifndef SPINED_ARGUMENTS_H
#define SPINED_ARGUMENTS_H

#include <jansson.h>

#include "tools/lib/keel/buffer.h"

enum arguments_kind {
	ARGUMENTS_DEVICE,
	ARGUMENTS_EXTENSION, /* the request has the object's path as "file" */
};

/* Words are separated by blanks, except within single or double quotes. Returns a new object, or NULL with @error. */
json_t *arguments_parse(enum arguments_kind kind, const char *line, struct keel_buffer *error);

#endif
