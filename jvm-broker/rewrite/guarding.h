/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Inside the folder: the state of the pass that guards calls. */
#ifndef JVM_BROKER_REWRITE_GUARDING_H
#define JVM_BROKER_REWRITE_GUARDING_H

#include "jvm-broker/rewrite/call.h"
#include "jvm-broker/rewrite/guard.h"
#include "jvm-broker/rewrite/serial.h"

#define GUARD_BEFORE UINT16_MAX /* instead of a guard: the hook is called before the instruction */

/* What invokedynamic instructions of one bootstrap method have on the stack first: that may be the receiver of a method reference. */
struct capture {
	struct classfile_text class; /* {NULL, 0}: nothing */
	bool known, mixed;           /* an instruction has been seen; two that differ */
	bool constant;               /* it computes a dynamic constant, which no single instruction need load */
	uint16_t handle; /* an argument that is to be guarded, and cannot: the hook is called before the instruction. 0: none */
};

struct guarding {
	struct rewrite *r;
	const struct verify_verdict *verdict;
	const struct rewrite_guards *given;
	bool *wanted;   /* by index of the pool: a method whose calls are guarded, or a handle on one */
	bool *deferred; /* likewise: it is wanted only if it matches at run time */
	bool *checked;  /* likewise: a deferred method whose check is called */
	uint16_t *made; /* by kind, and index of a method: the guard for its calls; GUARD_BEFORE; 0: not made yet */
	struct capture *captures; /* by bootstrap method */
	uint32_t captures_n;
	struct keel_buffer renamed; /* owned: of struct rewrite_renamed */
	uint16_t hook;
	uint32_t n; /* calls and handles that are guarded */
};

/* Makes a guard for a method of the pool, by the kind of a handle on it or of a call, that takes such a receiver, {NULL, 0} for none. *guard: what a call of it
 * names, GUARD_BEFORE if there can be none; *name (may be NULL): the index of its name.
 * A guard of a bootstrap method collects trailing arguments as that may. 0 or -errno. */
int guarding_make(struct guarding *g, unsigned kind, uint16_t index, struct classfile_text receiver, bool is_bootstrap,
		  uint16_t *guard, uint16_t *name);
/* Has the hook called before an instruction, for the method of that index. 0 or -errno. */
int guarding_call_before(struct guarding *g, unsigned method, uint32_t pc, uint16_t index);

/* deferred.c: the call that stands for the hook of a deferred method; then the members that all such calls need. */
struct rewrite_call guarding_deferred_call(struct guarding *g, uint16_t index);
int guarding_deferred_add(struct guarding *g);

/* handle.c: bootstrap methods and their arguments; then an ldc or ldc_w, or an invokedynamic, of a method. 0 or -errno. */
int guarding_bootstraps(struct guarding *g);
int guarding_constant(struct guarding *g, unsigned method, const uint8_t *code, uint32_t pc);
int guarding_dynamic(struct guarding *g, unsigned method, const uint8_t *code, uint32_t pc);

/* Where octets of the class are that it was read from */
static inline uint32_t guarding_offset(const struct guarding *g, const uint8_t *at)
{
	return (uint32_t)(at - g->r->from->data);
}

#endif
