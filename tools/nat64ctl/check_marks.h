/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef NAT64CTL_CHECK_MARKS_H
#define NAT64CTL_CHECK_MARKS_H

#include "tools/nat64ctl/command.h"
#include "tools/nat64ctl/entries.h"

/* Prints a note for each rule of nftables whose mark has an unexpected effect on a stateful instance with this pool4. */
void check_marks(const struct own *instance, const struct entries *pool4);

#endif
