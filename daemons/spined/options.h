/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The options and bindings that an installer gave, which a replacement keeps. The kernel stores them as the extension's
 * note: an object with those members of the request, the user ID as "installer", and "maps" (maps.h). Pure.
 */
#ifndef SPINED_OPTIONS_H
#define SPINED_OPTIONS_H

#include <jansson.h>
#include <sys/types.h>

#include "tools/lib/keel/buffer.h"

/* Returns a new note for @request. */
json_t *options_record(const json_t *request, uid_t installer);

/* Returns a new note for an extension of kernel_extensions() that has none, from the values that it runs with. */
json_t *options_recover(const json_t *extension);

/*
 * Returns a new object with the options and bindings of @note that @request does not give. Bindings hold keys, so
 * another user's are kept only if @caller is root.
 */
json_t *options_select(const json_t *note, const json_t *request, uid_t caller);

/* Appends the options of a note as arguments of spinectl, each after a space. Bindings are left out. */
void options_format(const json_t *note, struct keel_buffer *out);

#endif
