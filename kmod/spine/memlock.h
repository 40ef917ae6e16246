/* SPDX-License-Identifier: GPL-2.0-only */
/* Pages that cannot be swapped out count as locked by the user, whatever becomes of the process. */
#ifndef OSNC_SPINE_MEMLOCK_H
#define OSNC_SPINE_MEMLOCK_H

#include <linux/capability.h>
#include <linux/cred.h>
#include <linux/sched/signal.h>
#include <linux/sched/user.h>

/* Returns the credentials to uncharge, or NULL if the pages would exceed the caller's RLIMIT_MEMLOCK. */
static inline const struct cred *spine_memlock_charge(long pages)
{
	const long limit = rlimit(RLIMIT_MEMLOCK) >> PAGE_SHIFT;
	struct user_struct *user = current_user();

	if (atomic_long_add_return(pages, &user->locked_vm) > limit && !capable(CAP_IPC_LOCK)) {
		atomic_long_sub(pages, &user->locked_vm);
		return NULL;
	}
	/* The credentials pin the user: early releases of Linux 6.1 do not export free_uid(). */
	return get_current_cred();
}

static inline void spine_memlock_uncharge(const struct cred *cred, long pages)
{
	atomic_long_sub(pages, &cred->user->locked_vm);
	put_cred(cred);
}

#endif
