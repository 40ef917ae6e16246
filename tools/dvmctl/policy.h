/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef DVMCTL_POLICY_H
#define DVMCTL_POLICY_H

#include "jvm-broker/security/security.h"

/* Prints the warnings about a policy for other hosts, and the rights that change, to standard error. before may be NULL. */
void policy_change_report(const struct security_policy *before, const struct security_policy *after);

#endif
