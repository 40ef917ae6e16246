/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tries the enforcement. An operation of each kind is attempted twice: once it must succeed, and once it must be
 * refused. See OSNC_TRIAL() for how that is independent of the policy. Main thread only.
 */
#ifndef POLICYD_TRIAL_H
#define POLICYD_TRIAL_H

#include <jansson.h>

#include "daemons/policyd/enforcement.h"
#include "daemons/policyd/spine.h"

/* The kinds that only some policies mediate. */
struct trial_scope {
	unsigned bytecode; /* the SID of the digests that the policy does not list; 0: not mediated */
	bool keyrings;     /* the policy tests the signatures of bytecode, and the kernel records them */
	bool modules;
	bool signatures; /* an untrusted one is left to the policy */
};

/* 0 or -errno for each; a refusal is -EPERM. */
struct trial_outcome {
	int setup, allowed, forbidden;
};

/* Returns null if the kind is enforced, and else the failure as a string. */
json_t *trial_outcome_describe(const struct trial_outcome *outcome);

/*
 * Tries the LSM programs in a child. Needs an active policy, and answers the kernel's requests while it waits. Returns a
 * new object with the description of each kind; NULL without memory.
 */
json_t *trial_run(struct enforcement *e, struct spine *spine, const struct trial_scope *scope);

/* trial_spine.c: replaces the kinds of spine.ko in @results. There are none unless the module is loaded. */
void trial_spine_run(const struct spine *spine, json_t *results);

/* trial_callback.c: returns the descriptor of an XDP program that has a callback, or -errno. */
int trial_callback_load(void);

/*
 * trial_signature.c: these load an XDP program that a throwaway key has signed, or have a signed loader program load it.
 * Unless @is_covered, that loader takes the instructions from its caller. They return a descriptor or -errno. For the
 * child only, whose exit releases the key and the descriptors.
 */
int trial_signature_load(void);
int trial_signature_run_loader(bool is_covered);

/* trial_module.c: these load and unload nothing. Each returns 0 if the request got past the policy, or -errno. */
int trial_module_load_data(void);
int trial_module_load_file(bool is_trusted);
int trial_module_unload(void);
/* False after kernel.modules_disabled was set: the kernel then refuses every request itself. */
bool trial_modules_are_enabled(void);
/* False if the kernel verifies no signatures, or refuses and logs an untrusted one itself. */
bool trial_signatures_are_optional(void);

#endif
