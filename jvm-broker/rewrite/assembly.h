/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Inside the folder: members of a class, written as text.
 * From class file version 50 on, each label gets a frame: its locals are the parameters, and its stack is empty but for
 * a handler's exception.
 *
 *	field FLAGS NAME DESCRIPTOR [$N]             $N: it begins as the Nth of the values given, a long
 *	method FLAGS NAME DESCRIPTOR STACK LOCALS    its code follows, and ends with "end"
 *	LABEL:
 *	catch FROM TO HANDLER CLASS                  labels; in the order in which handlers are asked
 *	INSTRUCTION [OPERANDS]
 *
 * A | ends a line, too. FLAGS is a decimal number. Members are CLASS.NAME DESCRIPTOR; what ldc_w loads is a String, to the end of the line, in quotes if blanks
 * stand around it; @ before a class's
 * name stands for the package. An empty CLASS is the class itself.
 */
#ifndef JVM_BROKER_REWRITE_ASSEMBLY_H
#define JVM_BROKER_REWRITE_ASSEMBLY_H

#include "jvm-broker/rewrite/rewrite.h"

/* Appends the members; package: "" or "a/b/". 0; -EINVAL for a text that is wrong; or a failure of the list or its pool. */
int rewrite_assemble(struct rewrite *r, const char *package, const int64_t *values, const char *text);

/* Appends a public class of version 49 without members, for a list to begin with; access: more flags. 0 or -errno. */
int rewrite_seed(const char *name, const char *above, uint16_t access, struct keel_arena *arena,
		 struct keel_buffer *out);

#endif
