/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef NAT64CTL_CHECK_MARKS_H
#define NAT64CTL_CHECK_MARKS_H

#include "tools/nat64ctl/command.h"

/* Prints a note for each rule of nftables whose mark the translation of a stateful instance clears. */
void check_marks(const struct own *instance);

#endif
