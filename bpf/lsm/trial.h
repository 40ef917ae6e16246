/* SPDX-License-Identifier: GPL-2.0-only */
/* Names in the self-test, which must not depend on the names in the policy. See OSNC_TRIAL(). */
#ifndef OSNC_LSM_TRIAL_H
#define OSNC_LSM_TRIAL_H

#include "bpf/lsm/subject.h"

char trial_name[OSNC_ACCESS_FUNCTION];

/* @name has @size bytes, and is padded with zeros. */
static __always_inline __u32 trial_target(const char *name, __u32 size)
{
	char difference = 0;

	for (__u32 i = 0; i < size; i++)
		difference |= name[i] ^ trial_name[i];
	return difference ? OSNC_TRIAL_UNNAMED : OSNC_TRIAL_NAMED;
}

#endif
