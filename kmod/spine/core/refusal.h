/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Why an extension was not installed: one list for the enum, the netlink answer and the documentation.
 *
 *	X(NAME, "word", "what it means")
 *
 * Append only: the numbers are part of the netlink interface.
 */
#ifndef OSNC_SPINE_CORE_REFUSAL_H
#define OSNC_SPINE_CORE_REFUSAL_H

/* clang-format off */
#define SPINE_REFUSALS(X) \
	X(NONE,          "none",          "the program satisfies the contract") \
	/* the shape of the text */ \
	X(EMPTY,         "empty",         "the program or one of its functions has no instructions") \
	X(TOO_LONG,      "too_long",      "the program has too many instructions or functions") \
	X(SHAPE,         "shape",         "the program is not JIT-compiled, its functions do not cover it, or a wide instruction is truncated") \
	X(FALLS_OFF,     "falls_off",     "a function does not end in an exit or a jump") \
	/* instructions */ \
	X(OPCODE,        "opcode",        "an instruction is not on the allowlist") \
	X(CALLBACK,      "callback",      "the program takes a function's address or calls a helper with a callback") \
	X(TAIL_CALL,     "tail_call",     "the program makes a tail call") \
	X(JUMP,          "jump",          "a jump leaves its function or lands inside a wide instruction") \
	X(LOOP,          "loop",          "the program has a loop, including an expanded bpf_loop or may_goto") \
	/* calls */ \
	X(HELPER,        "helper",        "a helper is not on the allowlist") \
	X(KFUNC,         "kfunc",         "a kfunc is not on the allowlist") \
	X(REDIRECT,      "redirect",      "the program redirects directly; use spine_forward() with a handle") \
	X(CALLEE,        "callee",        "a call targets a function that does not exist") \
	X(RECURSION,     "recursion",     "the call graph has a cycle") \
	X(COST,          "cost",          "the longest path exceeds the cost limit of one run") \
	/* maps */ \
	X(MAP_TYPE,      "map_type",      "a map type can reach outside the extension, or its memory is not accounted") \
	X(FOREIGN_MAP,   "foreign_map",   "a map of another owner is not shared with this owner, or would be shared further") \
	X(MAP_SEED,      "map_seed",      "a hash map has no random seed, so its owner could force collisions") \
	/* other programs */ \
	X(FREPLACE,      "freplace",      "another program replaces a function, as in a libxdp dispatcher; set LIBXDP_SKIP_DISPATCHER=1")
/* clang-format on */

enum spine_refusal {
#define X(name, word, text) SPINE_REFUSAL_##name,
	SPINE_REFUSALS(X)
#undef X
		SPINE_REFUSAL_COUNT
};

#endif
