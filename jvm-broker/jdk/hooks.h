/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tables of changes to the JDK's classes. */
#ifndef JVM_BROKER_JDK_HOOKS_H
#define JVM_BROKER_JDK_HOOKS_H

#include <stdbool.h>
#include <stddef.h>

#define JDK_GATE_PACKAGE "jdk/internal/misc/"
#define JDK_ADDED_FIELD "dvm$state"     /* DvmFields.ADDED */
#define JDK_MANAGER_FIELD "dvm$manager" /* DvmFields.MANAGER */

enum jdk_hook_kind {
	JDK_HOOK_CLASS,    /* the following rows are about this "module/binary name" */
	JDK_HOOK_ENTRY,    /* call the hook first; a result replaces its first argument */
	JDK_HOOK_EXIT,     /* call the hook before each return; a result replaces 'r' */
	JDK_HOOK_CALL,     /* call the hook in place of each call of 'constant', a name and its descriptor */
	JDK_HOOK_BODY,     /* call the hook in place of the whole method */
	JDK_HOOK_AROUND,   /* the hook gets the method as a handle, and its arguments as an array (wrap.h) */
	JDK_HOOK_GUARDED,  /* the class sees the SecurityManager that applications see */
	JDK_HOOK_EXEMPT,   /* the method needs no hook */
	JDK_HOOK_COMPLETE, /* every method with the type in 'parameters' anywhere among its own must have a row */
	JDK_HOOK_FIELD,    /* the gate reads this field */
	JDK_HOOK_ADD_FIELD,
	JDK_HOOK_EXPORT, /* add a public static method that passes an int to the hook */
};

enum { JDK_17 = 1, JDK_21 = 2, JDK_25 = 4, JDK_ALL = 7 };

struct jdk_hook {
	enum jdk_hook_kind kind;
	unsigned required; /* the releases in which the member must exist */
	const char *member;
	const char *parameters; /* the start of the descriptor; the row applies to every overload that has it */
	const char *hook;       /* "Class.method" in JDK_GATE_PACKAGE */
	/* A character each: a parameter's position, 't' for this, 'c' for the constant, or first 'r' for the result */
	const char *arguments;
	const char *constant;
};

struct jdk_table {
	unsigned releases; /* to which it applies */
	const struct jdk_hook *rows;
	size_t n;
	bool has_checks; /* its rows make the checks that JDK 24 removed */
};

/* For both kinds of policy (hooks.c) */
extern const struct jdk_table jdk_shared_hooks;
/* For the JDK's own SecurityManager, and for the one that the gate provides in its place (manager.c) */
extern const struct jdk_table jdk_observing_hooks, jdk_providing_hooks;
/* The checks that JDK 24 removed (checks/) */
extern const struct jdk_table jdk_classes_checks, jdk_contexts_checks, jdk_desktop_checks, jdk_files_checks,
	jdk_management_checks, jdk_network_checks, jdk_runtime_checks, jdk_security_checks;

/* All tables in the order of their hooks, then NULL */
extern const struct jdk_table *const jdk_tables[];

#endif
