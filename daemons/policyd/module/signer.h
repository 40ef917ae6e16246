/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The attribute signer of a module. The kernel knows only digests, so a signer stands for those of its modules. */
#ifndef POLICYD_MODULE_SIGNER_H
#define POLICYD_MODULE_SIGNER_H

#include <jansson.h>

#include "daemons/policyd/access/access.h"

/*
 * Rewrites each test of signer in a checked policy as a test of the digests of the installed out-of-tree modules that
 * the certificates have signed. Appends a string to warnings for each unusable certificate. Returns the number of
 * tests, or -ENOMEM.
 */
int signers_resolve(const struct policy *policy, const char *name, struct keel_arena *arena, json_t *warnings);

#endif
