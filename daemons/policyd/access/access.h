/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * From a policy to access vectors. Facts are interned as security identifiers (SIDs) that no policy changes; a policy held against them
 * gives a vector for each pair. Pure: memory comes from the caller's arena.
 */
#ifndef POLICYD_ACCESS_H
#define POLICYD_ACCESS_H

#include <linux/types.h>

#include "kmod/include/uapi/linux/osnc_access.h"
#include "tools/lib/policy/policy.h"

/* ---- what can be named in a policy ---------------------------------------------------------------------- */

enum access_class {
	ACCESS_DOMAIN,
	ACCESS_PROCESS,
	ACCESS_COMMAND,
	ACCESS_PROGRAM,
	ACCESS_MAP,
	ACCESS_DEVICE,
	ACCESS_EXTENSION,
	ACCESS_ENDPOINT,
	ACCESS_REMOTE,
	ACCESS_FUNCTION,
	ACCESS_CLASSES
};

/* Of a device, only the name. */
enum access_extension_fact {
	ACCESS_EXTENSION_NAME,
	ACCESS_EXTENSION_OWNER,
};

enum access_process_fact {
	ACCESS_PROCESS_EXE,
	ACCESS_PROCESS_UID,
};

/* In a module of that name; NULL: in the kernel itself. */
enum access_function_fact {
	ACCESS_FUNCTION_NAME,
	ACCESS_FUNCTION_MODULE,
};

#define ACCESS_TEXT_MOST (4u << 20) /* octets of a policy */

extern const struct policy_vocabulary access_vocabulary;

/* ---- identifiers ---------------------------------------------------------------------------------------- */

struct access_labels {
	struct keel_arena *arena;
	struct policy_object *objects; /* by SID; class ACCESS_CLASSES: none */
	unsigned count;                /* SIDs from 0 that are taken */
	unsigned limit;
};

/* Takes the fixed ones. limit: more than OSNC_SID_FIRST_FREE. 0 or -ENOMEM. */
int access_labels_init(struct access_labels *labels, struct keel_arena *arena, unsigned limit);
/* The SID of a tuple, which is a new one if nobody had it. 0, -ENOSPC when none is left, or -ENOMEM. */
int access_label(struct access_labels *labels, const struct policy_object *object, unsigned *sid);
/* Takes a SID from an earlier life of the daemon: the next free one. 0, -EEXIST, -ENOSPC or -ENOMEM. */
int access_label_restore(struct access_labels *labels, unsigned sid, const struct policy_object *object);

/*
 * Takes the functions that a policy names: the kernel tells apart no others. 0; -EINVAL with "name:line:column: why" if the policy has no whole name for one;
 * -ENOSPC or -ENOMEM.
 */
int access_label_functions(struct access_labels *labels, const struct policy *policy, const char *name,
			   struct keel_buffer *error);

/* ---- decisions ------------------------------------------------------------------------------------------ */

struct access_revocation;

/* A policy held against the SIDs. */
struct access_engine {
	const struct policy *policy;
	struct access_labels *labels;
	unsigned words;                              /* of a set of groups */
	uint64_t *direct;                            /* by SID: the groups that hold it */
	uint64_t *held;                              /* and the capabilities that come with them */
	unsigned known;                              /* SIDs that were looked at */
	unsigned *domains;                           /* by group: the SID that a transfer to it gives */
	unsigned *alike;                             /* by SID: matrix.c's own */
	const struct access_revocation *revocations; /* the newest first */
};

/* Interns the domains that the policy transfers to. Everything stays borrowed. 0, -ENOSPC or -ENOMEM. */
int access_engine_init(struct access_engine *engine, const struct policy *policy, struct access_labels *labels,
		       struct keel_arena *arena);
/* Looks at SIDs that came since. */
void access_engine_update(struct access_engine *engine);
/* The vector of a pair, without its sequence. A SID that nobody has is unlabelled. */
void access_vector(const struct access_engine *engine, unsigned source, unsigned target,
		   struct osnc_access_vector *out);
/*
 * Writes the vectors of all SIDs, where that of a pair is out[source * row + target], but for those pairs of which both are below first: they are there already, by the same
 * engine and with the same sequence.
 */
void access_matrix(const struct access_engine *engine, unsigned first, uint32_t sequence, unsigned row,
		   struct osnc_access_vector *out);
/* Whether their vectors are the same, with each source and each target. It may say no where they are. */
bool access_are_alike(const struct access_engine *engine, unsigned one, unsigned other);
/* True if the policy has a place for it. */
bool access_is_labelled(const struct access_engine *engine, unsigned sid);
/* True if this place, among others, is that group. */
bool access_is_in(const struct access_engine *engine, unsigned sid, const struct policy_group *group);

/*
 * Takes an operation back, or all ("*"), whatever the policy says. Subject and object are each the name of a domain, manifest or type, or a class with
 * facts: what is not given may be anything. 0; -EINVAL with error; or -ENOMEM.
 */
int access_revoke(struct access_engine *engine, const char *subject, const char *object, const char *operation,
		  struct keel_arena *arena, struct keel_buffer *error);
/* Undoes the last one. */
void access_restore(struct access_engine *engine);
/* The operations that were taken back between the two. */
uint32_t access_revoked(const struct access_engine *engine, unsigned source, unsigned target);
/* Whether what was taken back from or on one of them is so for the other. */
bool access_are_revoked_alike(const struct access_engine *engine, unsigned one, unsigned other);

/* Why an operation (its bit) is answered as it is. */
/* clang-format off */
#define ACCESS_REASONS(X) \
	X(BUILT_IN,   "built_in",   "process 1 and the policy daemon are never refused") \
	X(ALLOWED,    "allowed",    "a rule allows it") \
	X(PERMISSIVE, "permissive", "it is not allowed, but a permissive rule lets it through") \
	X(DENIED,     "denied",     "a rule denies it") \
	X(NO_RULE,    "no_rule",    "no rule allows it") \
	X(REVOKED,    "revoked",    "it was revoked") \
	X(SUBJECT,    "subject",    "the policy has no domain or manifest for the subject") \
	X(OBJECT,     "object",     "the policy has no type for the object")
/* clang-format on */

enum access_reason {
#define X(name, word, text) ACCESS_REASON_##name,
	ACCESS_REASONS(X)
#undef X
};

struct access_answer {
	enum osnc_access_verdict verdict;
	enum access_reason reason;
	const struct policy_rule *rule; /* that decided; NULL: none did */
	bool recorded;
	unsigned transfer;
};
void access_explain(const struct access_engine *engine, unsigned source, unsigned target, unsigned operation,
		    struct access_answer *out);
const char *access_reason_word(enum access_reason reason);
const char *access_reason_text(enum access_reason reason);

/* The name of the domain or manifest (subject), or of the first group with a name, that holds the SID; NULL: none. */
const char *access_group_name(const struct access_engine *engine, unsigned sid);

#endif
