/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The attribute keyring of bytecode. A policy has the name of a keyring, and the kernel reports its serial number. */
#ifndef POLICYD_MODULE_KEYRING_H
#define POLICYD_MODULE_KEYRING_H

#include <jansson.h>

#include "daemons/policyd/access/access.h"

/* Whether the running kernel records the signature of a BPF program, and that signature covers the program's maps. */
bool keyrings_are_supported(void);
/*
 * Sets the ID of each named keyring that root has filled and restricted. Appends a string to @warnings for each other
 * one, and for a kernel without support. @name is the policy's.
 */
void keyrings_resolve(struct access_keyrings *keyrings, const char *name, json_t *warnings);

#endif
