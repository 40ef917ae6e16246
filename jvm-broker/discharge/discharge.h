/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The obligations of a verdict, held against what one class loader sees: what a virtual machine would find out when it defines and links
 * the class there. The class itself need not be in the universe; if it is, what the verdict says of it counts.
 */
#ifndef JVM_BROKER_DISCHARGE_H
#define JVM_BROKER_DISCHARGE_H

#include "jvm-broker/universe/resolve.h"
#include "jvm-broker/universe/universe.h"
#include "jvm-broker/verify/verify.h"

struct discharge_failure {
	const char *error; /* "java/lang/NoClassDefFoundError" */
	uint8_t axiom;     /* enum verify_axiom: what it was needed for */
	uint8_t phase;     /* enum verify_phase */
	uint16_t method;   /* as in struct verify_place */
	int32_t bci;
	struct classfile_text culprit; /* the class that is missing or wrong */
	bool revisable;                /* in version 50 the inference verifier is asked for a second opinion */
};

/* An error that the class has by itself */
static inline struct discharge_failure discharge_failure_of(const struct verify_error *e)
{
	return (struct discharge_failure){
		verify_axiom_error(e->axiom),        e->axiom, e->phase, e->method, e->bci, { NULL, 0 },
		e->phase == VERIFY_LINK && !e->final
	};
}

/* Could the axiom not be looked into, as the culprit or one above it is not in the universe? Another class path may mend that. */
bool discharge_is_missing(const struct discharge_failure *failure);

/*
 * Fills *out, from the arena, with what fails and what was wrong before: if the class cannot be defined, the reasons for that; else of each
 * method the first. Returns how many, 0 if the class is sound here, or -ENOMEM.
 */
int discharge(const struct verify_verdict *verdict, const struct universe *u, struct universe_scratch *scratch,
	      struct keel_arena *arena, const struct discharge_failure **out);

/* Of each of the verdict's obligations, whether it holds, from the arena. 0 or -ENOMEM. */
int discharge_held(const struct verify_verdict *verdict, const struct universe *u, struct universe_scratch *scratch,
		   struct keel_arena *arena, const bool **out);

/* What is said of a class in the end */
struct discharge_result {
	struct verify_verdict verdict; /* with what is left open, if nothing was discharged */
	const struct discharge_failure *failures;
	uint32_t n;
};

/*
 * Verifies a class that was parsed and discharges what is left open; u NULL (and scratch): nothing is, failures are the verdict's errors. In version 50,
 * if the type checker or an obligation of its fails with a VerifyError, the inference verifier is asked, and counts if it accepts; if not, the
 * failures are the type checker's, with the inference verifier's error class, as HotSpot does. NONE, or why there is no verdict; then *out
 * is untouched. All is from the arena. options may be NULL.
 */
enum verify_reason discharge_class(const struct classfile *c, const struct verify_options *options,
				   const struct universe *u, struct universe_scratch *scratch, struct keel_arena *arena,
				   struct discharge_result *out);

#endif
