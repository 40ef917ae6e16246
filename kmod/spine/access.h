/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Who may do what to what. Subjects and objects are security identifiers (SIDs) of the policy daemon, and the answers are in the matrix that it shares with the
 * LSM programs: a policy that is swapped there is swapped here. Until the daemon's first policy all is allowed. What is asked for each packet is kept where the packet
 * comes by (handle.h, extension.h), and renewed with the matrix.
 *
 * Every SID here is one of a row: the daemon's are looked at when they come.
 */
#ifndef OSNC_SPINE_ACCESS_H
#define OSNC_SPINE_ACCESS_H

#include <asm/barrier.h>
#include <linux/types.h>

#include "kmod/include/uapi/linux/osnc_access.h"

struct bpf_map;

/* The maps of the policy daemon. */
struct spine_matrix {
	const struct osnc_access_vector *copy;    /* the half that counts; NULL: there is no policy. Written last */
	const struct osnc_access_state *state;    /* NULL: no daemon so far */
	const struct osnc_access_vector *vectors; /* both halves */
	u32 sids;                                 /* of a row */
};

extern struct spine_matrix spine_matrix;

/* @copy is a value of spine_matrix.copy. NULL: everything is allowed. */
static inline const struct osnc_access_vector *spine_access_vector_in(const struct osnc_access_vector *copy, u32 source,
								      u32 target)
{
	return copy ? &copy[source * spine_matrix.sids + target] : NULL;
}

/* The same in the active policy. */
static inline const struct osnc_access_vector *spine_access_vector(u32 source, u32 target)
{
	return spine_access_vector_in(smp_load_acquire(&spine_matrix.copy), source, target);
}

/* Whether the policy simply allows it: neither by a permissive rule nor with a record. operation: its bit. */
static inline bool spine_access_simply(const struct osnc_access_vector *vector, u32 operation)
{
	return !vector || (READ_ONCE(vector->allow) & ~READ_ONCE(vector->audit)) & 1u << operation;
}

/* What is not simply allowed: refused, permitted or recorded. */
bool spine_access_judge(const struct osnc_access_vector *vector, u32 source, u32 target, u32 operation);

/* Whether @source may do that to @target; a refusal is recorded. On any processor, in any context. */
static inline bool spine_access(u32 source, u32 target, u32 operation)
{
	const struct osnc_access_vector *vector = spine_access_vector(source, target);

	return likely(spine_access_simply(vector, operation)) || spine_access_judge(vector, source, target, operation);
}

/* The same by @vector, for a target that may share its SID. The record has @name, unless that is NULL. */
bool spine_access_named(const struct osnc_access_vector *vector, u32 source, u32 target, u32 operation,
			const char *name);

/* The same for use-function. */
bool spine_access_function(u32 source, u32 target, const char *symbol);

/* The bits OSNC_FUNCTION_*, and that of use-function if it would not be refused. Nothing is recorded. */
u32 spine_access_function_marks(u32 source, u32 target);

/* Whether an extension that was installed on a device may still run there. Nothing is recorded. */
bool spine_access_runs(u32 extension, u32 device);

/* Who acts while @callee runs for @caller: itself, or whom the policy transfers to. */
u32 spine_access_transfer(u32 caller, u32 callee);

/* Of the policy that says so. */
static inline u32 spine_access_generation(u32 source, u32 target)
{
	const struct osnc_access_vector *vector = spine_access_vector(source, target);

	return vector ? READ_ONCE(vector->sequence) : 0;
}

/*
 * Takes the daemon's maps, whose references become this file's with 0; the same ones again, and no others, are fine. -EINVAL: they are no such maps; -EBUSY.
 * Not twice at a time.
 */
int spine_access_connect(struct bpf_map *state, struct bpf_map *vectors);
/* Goes over to what the daemon has put into force; what is under way goes by the one before. Whether that is news. Not twice at a time. */
bool spine_access_turn(void);
/* The self-test: 0 if @source may install, else -EACCES, -EINVAL or -ESTALE. Needs the maps and spine_lock. */
int spine_access_try(u32 source);
/* Whether it is the one that is in force. */
bool spine_access_is_state(const struct bpf_map *map);
/* Nothing asks any more. */
void spine_access_end(void);

#endif
