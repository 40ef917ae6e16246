/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The pass that has chosen calls go through guards: private synthetic static methods guard$N of the calling class, that call a hook and then do what the
 * instruction did. A call becomes a call of its guard, in as many octets; method handles, as constants and as arguments of bootstrap methods, become
 * handles of guards.
 *
 * Where no guard can stand for a call the hook is called before the instruction: for constructors, for methods that may be protected on a receiver whose type
 * the guard cannot have, for those that ask who called their caller, and in interfaces before version 52.
 *
 * A call that can only be matched at run time stays as it is, behind a check that calls the hook if it matches.
 */
#ifndef JVM_BROKER_REWRITE_GUARD_H
#define JVM_BROKER_REWRITE_GUARD_H

#include "jvm-broker/rewrite/hook.h"
#include "jvm-broker/verify/verify.h"

#define STATIC_CODE_SINCE 52 /* class file version: interfaces may have static methods */

enum rewrite_match {
	REWRITE_MATCH_NO,
	REWRITE_MATCH_YES,
	REWRITE_MATCH_UNKNOWN, /* it depends on a class that is not known */
};

struct rewrite_guards {
	struct rewrite_hook hook; /* told: of the method that is called; calls of its own class are never guarded */
	/* Is a call of this method guarded? */
	bool (*wanted)(void *arg, const struct classfile_reference_parts *callee);
	void *arg;
	/* If not: does the class that the call names inherit the method from one where it is? NULL: it never does. */
	enum rewrite_match (*inherited)(const void *hierarchy, const struct classfile_reference_parts *callee);
	const void *hierarchy;
	const char *regex; /* decides UNKNOWN at run time: matches "java.lang.Thread.start" if that is guarded */
};

/* Adds guards to the list, for a sound class with this verdict; *guarded (may be NULL) is how many calls and handles lead to the hook now.
 * java.lang.Object is left as it is. NONE, or CODE, TEXT, POOL_FULL, MEMBERS_FULL, CODE_FULL or MEMORY. */
enum rewrite_reason rewrite_guard_calls(struct rewrite *r, const struct verify_verdict *verdict,
					const struct rewrite_guards *guards, uint32_t *guarded);

#endif
