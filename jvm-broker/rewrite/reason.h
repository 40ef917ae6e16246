/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one list of reasons why no class comes of a list of edits: see rewrite.h. */
#ifndef JVM_BROKER_REWRITE_REASON_H
#define JVM_BROKER_REWRITE_REASON_H

/* clang-format off */
/*        NAME            JVMS      counter            description (manual) */
#define REWRITE_REASONS(X) \
	X(NONE,           "",       "none",            "rewritten") \
	X(CODE,           "4.7.3",  "code",            "the code of a method that is to be changed does not read as it should, or there is none") \
	X(PLACE,          "4.9.1",  "place",           "an edit is for a place where no instruction begins") \
	X(TARGET,         "4.9.1",  "target",          "a branch leads to a place where no instruction begins") \
	X(TABLE,          "4.7.3",  "table",           "a table of a method names a place that is not in its code") \
	X(FRAME,          "4.7.4",  "frame",           "a stack map frame is for a place where no instruction begins, or does not read as it should") \
	X(CODE_FULL,      "4.7.3",  "code_full",       "a method would have more than 65535 octets of code") \
	X(HANDLERS_FULL,  "4.7.3",  "handlers_full",   "a method would have more than 65535 handlers") \
	X(STACK_FULL,     "4.11",   "stack_full",      "a method would need more than 65535 slots of its operand stack") \
	X(FAR,            "4.9.1",  "far",             "a conditional branch would lead farther than 32768 octets, and what follows it has no stack map frame") \
	X(POOL_FULL,      "4.1",    "pool_full",       "the class would have more than 65534 constants") \
	X(MEMBERS_FULL,   "4.1",    "members_full",    "the class would have more than 65535 fields or methods") \
	X(TEXT,           "4.4.7",  "text",            "a constant's text would be longer than 65535 octets") \
	X(RESERVED,       "",       "reserved",        "the class has the name of one of the runtime's, and would be called in its place") \
	X(MEMORY,         "",       "memory",          "out of memory, or over the arena's limit")
/* clang-format on */

enum rewrite_reason {
#define X(name, clause, counter, text) REWRITE_REASON_##name,
	REWRITE_REASONS(X)
#undef X
		REWRITE_REASONS_N
};

/* One row of the list; NONE's for a number that is none. */
const char *rewrite_reason_counter(enum rewrite_reason reason);
const char *rewrite_reason_clause(enum rewrite_reason reason);
const char *rewrite_reason_text(enum rewrite_reason reason);

#endif
