/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The translation of a java.policy, from which Landlock takes its files and ports. */
#ifndef DVM_RUN_IMPORT_H
#define DVM_RUN_IMPORT_H

#include "tools/lib/keel/buffer.h"

/*
 * Replaces the text by its translation, with the properties that the JVM will have, and prints what is left out.
 * Returns 0, or -errno with error.
 */
int import_policy(const char *name, const char *jdk, char *const *arguments, struct keel_buffer *text,
		  struct keel_buffer *error);

#endif
