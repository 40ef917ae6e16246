/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one list of reasons why a class is not in a universe, or octets are none: see universe.h. */
#ifndef JVM_BROKER_UNIVERSE_REASON_H
#define JVM_BROKER_UNIVERSE_REASON_H

/* clang-format off */
/*        NAME             counter             description (manual) */
#define UNIVERSE_REASONS(X) \
	X(NONE,            "none",             "accepted") \
	/* a class */ \
	X(HIDDEN,          "hidden",           "an earlier class path element has a class of that name") \
	X(SHADOWED,        "shadowed",         "the package belongs to a module, and only that module is searched") \
	X(BROKEN,          "broken",           "the class cannot be parsed") \
	X(MISPLACED,       "misplaced",        "the class name does not match the file name") \
	X(INDEX,           "index",            "a constant pool index does not refer to a name, or an attribute is malformed") \
	X(MODULE,          "module",           "a module-info is malformed or outside the modules") \
	/* all of it */ \
	X(COLLISION,       "collision",        "too many names have the same hash") \
	X(TOO_MANY,        "too_many",         "too many names, classes or members") \
	X(MEMORY,          "memory",           "out of memory, or the arena limit was exceeded") \
	/* octets that are to be one */ \
	X(FORMAT,          "format",           "the class index is truncated or has another version or byte order") \
	X(DAMAGED,         "damaged",          "the class index is damaged: a reference is out of range")
/* clang-format on */

enum universe_reason {
#define X(name, counter, text) UNIVERSE_REASON_##name,
	UNIVERSE_REASONS(X)
#undef X
		UNIVERSE_REASONS_N
};

/* One row of the list; NONE's for a number that is none. */
const char *universe_reason_counter(enum universe_reason reason);
const char *universe_reason_text(enum universe_reason reason);

#endif
