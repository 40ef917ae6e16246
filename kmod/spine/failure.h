/* SPDX-License-Identifier: GPL-2.0-only */
/* Counts the kfunc calls that return an error, and remembers the last: programs seldom look at the result. */
#ifndef OSNC_SPINE_FAILURE_H
#define OSNC_SPINE_FAILURE_H

#include "kmod/spine/callable.h"
#include "kmod/spine/extension.h"

enum spine_kfunc {
#define X(name, weight) SPINE_KFUNC_##name,
	SPINE_KFUNCS(X)
#undef X
};

/* Records the negative @error for the extension that runs on this CPU, and returns it. */
int spine_failure_record(enum spine_kfunc kfunc, int error);

/* Returns @result, which @kfunc is about to return. */
static __always_inline int spine_failure_check(enum spine_kfunc kfunc, int result)
{
	return unlikely(result < 0) ? spine_failure_record(kfunc, result) : result;
}

/* Adds the last failure to a dump. Returns 0 or -EMSGSIZE. */
int spine_failure_put(struct sk_buff *message, const struct spine_extension *extension);

#endif
