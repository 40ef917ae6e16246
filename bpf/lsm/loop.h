/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The two forms of bpf_loop() that are safe on Linux 6.1. Its verifier assumes that a callback runs exactly once, and
 * removes the branches that this one call cannot take, in the callback and after the loop. So a loop must not change
 * any value that the verifier knows.
 */
#ifndef OSNC_LSM_LOOP_H
#define OSNC_LSM_LOOP_H

#include "bpf/kernel_types.h"
#include <bpf/bpf_helpers.h>

static __always_inline void loop_call(__u32 count, void *step, const void *context)
{
	bpf_loop(count, step, (void *)context, 0);
}

#pragma GCC poison bpf_loop

/* The verifier forgets the contents of the memory that a helper writes. */
static __always_inline void loop_call_opaque(__u32 count, void *step, void *state, __u32 size)
{
	bpf_probe_read_kernel(state, size, state);
	loop_call(count, step, state);
	bpf_probe_read_kernel(state, size, state);
}

/* @step changes *@state, which is on the stack and holds only scalars. */
#define loop_with_state(count, step, state) \
	do { \
		long (*const typed_)(__u32, typeof(*(state)) *) = (step); \
		loop_call_opaque((count), typed_, (state), sizeof(*(state))); \
	} while (0)

/* @step only reads *@context. The verifier never knows the contents of a map's value that it points to. */
#define loop_with_context(count, step, context) \
	do { \
		long (*const typed_)(__u32, typeof(*(context)) const *) = (step); \
		loop_call((count), typed_, (context)); \
	} while (0)

#endif
