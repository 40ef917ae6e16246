/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of changes to the JDK's classes. */
#ifndef JVM_BROKER_JDK_HOOKS_H
#define JVM_BROKER_JDK_HOOKS_H

#include <stddef.h>

#define JDK_GATE_PACKAGE "jdk/internal/misc/"
#define JDK_ADDED_FIELD "dvm$state" /* DvmFields.ADDED */

enum jdk_hook_kind {
	JDK_HOOK_CLASS,    /* the following rows are about this "module/binary name" */
	JDK_HOOK_ENTRY,    /* call the hook first; a result replaces its first argument */
	JDK_HOOK_EXIT,     /* call the hook before each return; a result replaces 'r' */
	JDK_HOOK_RUN,      /* call the hook in place of each run() */
	JDK_HOOK_EXEMPT,   /* the method needs no hook */
	JDK_HOOK_COMPLETE, /* every method with the type in 'parameters' anywhere among its own must have a row */
	JDK_HOOK_FIELD,    /* the gate reads this field */
	JDK_HOOK_ADD_FIELD,
};

enum { JDK_17 = 1, JDK_21 = 2, JDK_25 = 4, JDK_ALL = 7 };

struct jdk_hook {
	enum jdk_hook_kind kind;
	unsigned required; /* the releases in which the member must exist */
	const char *member;
	const char *parameters; /* the start of the descriptor; the row applies to every overload that has it */
	const char *hook;       /* "Class.method" in JDK_GATE_PACKAGE */
	const char *arguments; /* a character each: a parameter's position, 't' for this, or first 'r' for the result */
};

extern const struct jdk_hook jdk_hooks[];
extern const size_t jdk_hooks_count;

#endif
