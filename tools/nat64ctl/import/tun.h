/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The addresses and routes of a running TAYGA, which its file does not contain. */
#ifndef NAT64CTL_IMPORT_TUN_H
#define NAT64CTL_IMPORT_TUN_H

#include "tools/nat64ctl/import/import.h"

/*
 * Adds statements for the addresses and routes of the device import->name in this namespace. Returns false, and adds
 * nothing, if there is no such device or no route leads into it.
 */
bool import_tun_copy(struct import *import);

#endif
