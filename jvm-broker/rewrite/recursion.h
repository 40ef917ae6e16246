/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Inside the directory: which methods of a class need a tick on entry, so that every recursion passes one. */
#ifndef JVM_BROKER_REWRITE_RECURSION_H
#define JVM_BROKER_REWRITE_RECURSION_H

#include "jvm-broker/rewrite/rewrite.h"

/* Returns one flag for each method, allocated in the arena; NULL if it is full. */
const bool *rewrite_recursion_plan(const struct classfile *class, struct keel_arena *arena);

#endif
