/* SPDX-License-Identifier: GPL-2.0-or-later */
/* In words: why an extension was refused, why it does not run. */
#ifndef SPINED_EXPLAIN_H
#define SPINED_EXPLAIN_H

#include <jansson.h>

#include "daemons/spined/kernel.h"

/* program: the handler that was refused, or -1. Names the line of its source if the object has them. */
void explain_refusal(const struct kernel_refusal *refusal, int program, struct keel_buffer *out);
/* extension: one of kernel_extensions(). */
void explain_extension(const json_t *extension, struct keel_buffer *out);
/* Why the reader failed with the negative @error: its @log, and the remedy if one is known. */
void explain_load(int error, const char *log, bool trusted, struct keel_buffer *out);

#endif
