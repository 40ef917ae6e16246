/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The one list of reasons why no class comes of a list of edits: see rewrite.h. */
#ifndef JVM_BROKER_REWRITE_REASON_H
#define JVM_BROKER_REWRITE_REASON_H

/* clang-format off */
/*        NAME            JVMS      counter            description (manual) */
#define REWRITE_REASONS(X) \
	X(NONE,           "",       "none",            "rewritten") \
	X(CODE,           "4.7.3",  "code",            "the code of a method is missing or malformed") \
	X(PLACE,          "4.9.1",  "place",           "an edit is not at an instruction boundary") \
	X(TARGET,         "4.9.1",  "target",          "a branch target is not at an instruction boundary") \
	X(TABLE,          "4.7.3",  "table",           "a table of a method refers to an offset outside its code") \
	X(FRAME,          "4.7.4",  "frame",           "a stack map frame is malformed or not at an instruction boundary") \
	X(CODE_FULL,      "4.7.3",  "code_full",       "a method would exceed 65535 bytes of code") \
	X(HANDLERS_FULL,  "4.7.3",  "handlers_full",   "a method would exceed 65535 exception handlers") \
	X(STACK_FULL,     "4.11",   "stack_full",      "a method would exceed 65535 operand stack slots") \
	X(FAR,            "4.9.1",  "far",             "a conditional branch would span more than 32768 bytes, and the next instruction has no stack map frame") \
	X(POOL_FULL,      "4.1",    "pool_full",       "the class would exceed 65534 constants") \
	X(MEMBERS_FULL,   "4.1",    "members_full",    "the class would exceed 65535 fields or methods") \
	X(TEXT,           "4.4.7",  "text",            "a string constant would exceed 65535 bytes") \
	X(BOOTSTRAP,      "4.7.23", "bootstrap",       "a bootstrap method has a guarded method handle that cannot be checked") \
	X(RESERVED,       "",       "reserved",        "the class has the name of a runtime class and would shadow it") \
	X(MEMORY,         "",       "memory",          "out of memory, or the arena limit was exceeded")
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
