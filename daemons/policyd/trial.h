/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Tries the LSM programs. A child of the daemon attempts an operation of each kind twice: once it must succeed, and once
 * it must be refused. See OSNC_TRIAL() for how that is independent of the policy. Main thread only.
 */
#ifndef POLICYD_TRIAL_H
#define POLICYD_TRIAL_H

#include <jansson.h>

#include "daemons/policyd/enforcement.h"

/*
 * Needs an active policy, and reads the kernel's records while it waits. @bytecode is the SID of the digests that the
 * policy does not list, or 0 if bytecode is not mediated. Returns a new object that has, for each kind, null if it is
 * enforced and else the failure as a string; NULL without memory.
 */
json_t *trial_run(struct enforcement *e, unsigned bytecode);

#endif
