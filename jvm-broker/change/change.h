/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One class through the passes that were asked for, each result judged by the verifier. */
#ifndef JVM_BROKER_CHANGE_H
#define JVM_BROKER_CHANGE_H

#include "jvm-broker/classfile/reason.h"
#include "jvm-broker/rewrite/certify.h"
#include "jvm-broker/rewrite/guard.h"
#include "jvm-broker/rewrite/meter.h"
#include "jvm-broker/universe/resolve.h"
#include "jvm-broker/verify/reason.h"
#include "tools/lib/keel/arena.h"
#include "tools/lib/keel/buffer.h"

#define CHANGE_CERTIFIER_PREFIX "DVM$"
#define CHANGE_CERTIFIER CHANGE_CERTIFIER_PREFIX "Certifier"

struct passes {
	struct rewrite_hooks hooks;
	struct rewrite_guards guards; /* of no hook: none; arg: the patterns of named_call */
	const char *runtime;          /* package of the classes that changed ones call: "a/b/" */
	const char *domain;           /* whose meter is called; NULL: the common one */
	unsigned release;             /* the newest Java release whose classes are accepted; 0 = 17 */
	bool meter, certify;
	bool skip_allocations; /* the meter does not count memory */
	bool embed_certifier;  /* link checks call CHANGE_CERTIFIER_PREFIX "Certifier" in the class's own package */
	const struct universe *universe;  /* what holds there need not be certified; NULL: none */
	const struct universe *hierarchy; /* without a universe: classes that only resolve calls; NULL: none */
	struct universe_scratch *scratch;
	bool failing;     /* what is unsound by itself is put in the place of by a class that throws */
	bool there;       /* and what is unsound in the universe, if nothing is missing there that would tell */
	bool reserves;    /* classes of the runtime's names are refused */
	bool verify_each; /* judge after each pass, not only after the last */
};

/* clang-format off */
/* What becomes of a class.  NAME, counter, description (manual) */
#define CHANGE_OUTCOMES(X) \
	X(DONE,     "rewritten", "rewritten") \
	X(FAILING,  "failing",   "fails at link time: replaced by a class that throws the error") \
	X(NOTHING,  "nothing",   "nothing to rewrite: unchanged") \
	X(UNREAD,   "unread",    "cannot be parsed: unchanged") \
	X(UNJUDGED, "unjudged",  "too complex to verify: unchanged") \
	X(UNSOUND,  "unsound",   "fails verification: unchanged") \
	X(REFUSED,  "refused",   "rejected by a pass: unchanged") \
	X(BROKEN,   "broken",    "the output of a pass fails verification, which is a bug: unchanged")

/* What passes count.  NAME, counter, description (manual) */
#define CHANGE_COUNTS(X) \
	X(HOOKED,   "hooked",    "methods with hooks") \
	X(GUARDED,  "guarded",   "guarded calls and method handles") \
	X(CERTIFIED, "certified", "deferred link checks") \
	X(TICKS,    "ticks",     "inserted meter calls") \
	X(HASHES,   "hashes",    "stale ModuleHashes attributes dropped from a module-info")
/* clang-format on */

enum change_count {
#define X(name, counter, text) CHANGE_##name,
	CHANGE_COUNTS(X)
#undef X
		CHANGE_COUNTS_N
};

enum change_outcome {
#define X(name, counter, text) CHANGE_##name,
	CHANGE_OUTCOMES(X)
#undef X
		CHANGE_OUTCOMES_N
};

const char *change_counter(enum change_outcome outcome);
const char *change_text(enum change_outcome outcome);
/* "hooked" */
const char *change_count_name(enum change_count count);

struct change {
	enum change_outcome outcome;
	enum rewrite_reason reason; /* of REFUSED */
	const char *pass;           /* that refused it or broke it; else NULL */
	const char *axiom;          /* that does not hold for what a pass made of it, if one is known */
	const char *fault;          /* of FAILING and UNSOUND: the axiom that does not hold for the class as it was */
	const char *error;          /* which it is: "java/lang/VerifyError" */
	int method;                 /* in which of its methods; -1 = none */
	uint32_t counts[CHANGE_COUNTS_N];
};

/* Replaces the content of 'out' by the changed class; if the outcome is neither DONE nor FAILING, by nothing. All memory is from the arena. */
struct change change_class(const struct passes *passes, const uint8_t *octets, size_t len, struct keel_arena *arena,
			   struct keel_buffer *out);

/*
 * Verifies a class without rewriting it: NOTHING, UNREAD, UNJUDGED or UNSOUND. counts[CHANGE_CERTIFIED] is the number of
 * link checks that passes->universe cannot confirm, and that are left to the JVM.
 */
struct change change_verify(const struct passes *passes, const uint8_t *octets, size_t len, struct keel_arena *arena);

/* Appends the embedded certifier for the package of the class 'name'. 0, -ENAMETOOLONG or -ENOMEM. */
int change_certifier_emit(struct classfile_text name, struct keel_arena *arena, struct keel_buffer *out);

#endif
