/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Notes of "nat64ctl check" about the firewall marks of a transit instance's packets. */
#ifndef NAT64CTL_CHECK_MARKS_H
#define NAT64CTL_CHECK_MARKS_H

#include "tools/nat64ctl/command.h"

/* Names each rule whose mark reaches the wrong family, or misses the right one. */
void check_marks(const struct own *instance);

#endif
