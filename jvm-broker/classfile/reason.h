/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one list of reasons why octets are no class file that can be read: see classfile.h. What can be read and is wrong all the same
 * (JVMS 4.8) is for verify/ to say. */
#ifndef JVM_BROKER_CLASSFILE_REASON_H
#define JVM_BROKER_CLASSFILE_REASON_H

/* clang-format off */
/*        NAME             JVMS      counter             description (manual) */
#define CLASSFILE_REASONS(X) \
	X(NONE,            "",       "none",             "parsed") \
	X(MAGIC,           "4.1",    "magic",            "the magic number is not CAFEBABE") \
	X(TRUNCATED,       "4.8",    "truncated",        "the file ends inside a structure") \
	X(TRAILING,        "4.8",    "trailing",         "extra bytes follow the last attribute of the class") \
	X(POOL_EMPTY,      "4.1",    "pool_empty",       "constant_pool_count is 0") \
	X(POOL_TAG,        "4.4",    "pool_tag",         "unknown constant pool tag") \
	X(POOL_WIDE,       "4.4.5",  "pool_wide",        "a Long or Double is the last constant pool entry and has no second slot") \
	X(ATTRIBUTE,       "4.7",    "attribute",        "an attribute does not match its length or contains an unknown tag") \
	X(TOO_LARGE,       "4.1",    "too_large",        "larger than 256 MiB") \
	X(MEMORY,          "",       "memory",           "out of memory, or the arena limit was exceeded")
/* clang-format on */

enum classfile_reason {
#define X(name, clause, counter, text) CLASSFILE_REASON_##name,
	CLASSFILE_REASONS(X)
#undef X
		CLASSFILE_REASONS_N
};

/* One row of the list; NONE's for a number that is none. */
const char *classfile_reason_counter(enum classfile_reason reason);
const char *classfile_reason_clause(enum classfile_reason reason);
const char *classfile_reason_text(enum classfile_reason reason);

#endif
