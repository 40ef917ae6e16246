/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Giving a hook control over a whole call of a method. */
#ifndef JVM_BROKER_JDK_WRAP_H
#define JVM_BROKER_JDK_WRAP_H

#include "jvm-broker/rewrite/rewrite.h"

/*
 * Makes the method private under another name, and adds one in its place that returns hook(handle of the method, array
 * of 'this' and the arguments). The new method has no attributes, so javac sees no throws clause on it.
 * Returns 0, -ENOMEM, or -EINVAL unless it is an instance method that takes objects and ints, and returns an object, a
 * boolean or nothing.
 */
int jdk_wrap_method(struct rewrite *rewrite, const struct classfile_member *method, uint16_t hook);

#endif
