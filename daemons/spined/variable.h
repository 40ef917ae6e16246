/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The option --set: initial values of an object's global variables. For the reader only. */
#ifndef SPINED_VARIABLE_H
#define SPINED_VARIABLE_H

#include "tools/lib/keel/buffer.h"

struct bpf_object;

/* Gives a variable of the opened @object the value @text, as spinectl(8) describes. Returns 0, or -errno with @error. */
int variable_set(struct bpf_object *object, const char *name, const char *text, struct keel_buffer *error);

#endif
