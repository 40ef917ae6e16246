// SPDX-License-Identifier: GPL-2.0-only
#include "kmod/spine/failure.h"

#include <net/netlink.h>

#include "kmod/spine/run.h"

/* The kfunc and the error share a word, so that a reader never pairs those of two failures. */
#define ERROR_BITS 16

int spine_failure_record(enum spine_kfunc kfunc, int error)
{
	const struct spine_frame *frame = this_cpu_read(spine_frame_top);
	const u32 failure = (u32)kfunc << ERROR_BITS | -error;

	if (!frame) /* the program is not an extension */
		return error;
	spine_extension_count(frame->extension, FAILED, 1);
	/* a failure that repeats leaves the cache line shared */
	if (READ_ONCE(frame->extension->failure) != failure)
		WRITE_ONCE(frame->extension->failure, failure);
	return error;
}

int spine_failure_put(struct sk_buff *message, const struct spine_extension *extension)
{
	static const char *const names[] = {
#define X(name, weight) #name,
		SPINE_KFUNCS(X)
#undef X
	};
	const u32 failure = READ_ONCE(extension->failure);

	if (!failure)
		return 0;
	if (nla_put_string(message, OSNC_SPINE_ATTR_FAILED_CALL, names[failure >> ERROR_BITS]))
		return -EMSGSIZE;
	return nla_put_u32(message, OSNC_SPINE_ATTR_FAILED_ERROR, failure & (BIT(ERROR_BITS) - 1));
}
