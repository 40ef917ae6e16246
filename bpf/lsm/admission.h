/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The kernel gives a program its ID before the hook bpf_prog can refuse the load, and a descriptor that another thread
 * fetches in between would outlive the refusal. Such a program is therefore hidden until it has passed every check.
 *
 * Programs are attached in the order of their source. The one that passes a check must precede the one that requires it,
 * or a load during an upgrade would stay hidden.
 */
#ifndef OSNC_LSM_ADMISSION_H
#define OSNC_LSM_ADMISSION_H

#include "bpf/lsm/decision.h"

#define ENOENT 2

/* A restart of the daemon changes the order in which these run. */
enum admission_check {
	ADMISSION_CONTENTS = 1,
	ADMISSION_BYTECODE = 2,
};

/* The checks that a program has not passed, by the address of its bpf_prog_aux. Only its loader changes a value. */
struct {
	__uint(type, BPF_MAP_TYPE_HASH);
	__uint(map_flags, BPF_F_NO_PREALLOC);
	__uint(max_entries, SLOTS);
	__type(key, __u64);
	__type(value, __u32);
} admissions SEC(".maps");

/* Returns whether the program is now hidden. */
static __always_inline bool admission_start(__u64 aux)
{
	const __u32 checks = ADMISSION_CONTENTS;

	return !bpf_map_update_elem(&admissions, &aux, &checks, BPF_ANY);
}

static __always_inline void admission_require(__u64 aux, enum admission_check check)
{
	__u32 *checks = bpf_map_lookup_elem(&admissions, &aux);

	if (checks)
		*checks |= check;
}

static __always_inline void admission_pass(__u64 aux, enum admission_check check)
{
	__u32 *checks = bpf_map_lookup_elem(&admissions, &aux);

	if (!checks)
		return;
	*checks &= ~check;
	if (!*checks)
		bpf_map_delete_elem(&admissions, &aux);
}

static __always_inline bool admission_is_pending(__u64 aux)
{
	return bpf_map_lookup_elem(&admissions, &aux);
}

#endif
