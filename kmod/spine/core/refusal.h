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
	X(NONE,          "none",          "the contract holds") \
	/* the shape of the text */ \
	X(EMPTY,         "empty",         "a text or a function without instructions") \
	X(TOO_LONG,      "too_long",      "more instructions or functions than an extension may have") \
	X(SHAPE,         "shape",         "the functions do not cover the text, or a wide instruction is cut off") \
	X(FALLS_OFF,     "falls_off",     "a function does not end in an exit or a jump") \
	/* instructions */ \
	X(OPCODE,        "opcode",        "an instruction that is not on the list") \
	X(CALLBACK,      "callback",      "a function's address is taken, or a helper that calls back is called: how often it runs is not in the text") \
	X(TAIL_CALL,     "tail_call",     "a tail call leaves the text") \
	X(JUMP,          "jump",          "a jump leaves its function or ends within a wide instruction") \
	X(LOOP,          "loop",          "a loop, also one that a bpf_loop or a may_goto became: how often it runs is not in the text") \
	/* calls */ \
	X(HELPER,        "helper",        "a helper that is not on the list") \
	X(KFUNC,         "kfunc",         "a kernel function that is not on the list") \
	X(REDIRECT,      "redirect",      "a raw redirect: frames leave by handles only") \
	X(CALLEE,        "callee",        "a call of a function that is not there") \
	X(RECURSION,     "recursion",     "functions call each other in a circle") \
	X(COST,          "cost",          "the longest path costs more than an extension may use for one packet") \
	/* maps */ \
	X(MAP_TYPE,      "map_type",      "a map of a type that leads out of the extension, or whose memory nobody accounts for") \
	X(FOREIGN_MAP,   "foreign_map",   "another owner's map, which he does not share with this one or which would be shared further") \
	X(MAP_SEED,      "map_seed",      "a hash map without a secret seed: its owner could put all keys into one chain")
/* clang-format on */

enum spine_refusal {
#define X(name, word, text) SPINE_REFUSAL_##name,
	SPINE_REFUSALS(X)
#undef X
		SPINE_REFUSAL_COUNT
};

#endif
