/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The attribute signer of a module. The kernel knows only digests, so a signer stands for those of its modules. */
#ifndef POLICYD_MODULE_SIGNER_H
#define POLICYD_MODULE_SIGNER_H

#include <jansson.h>

#include "daemons/policyd/access/access.h"

/*
 * Verifies the installed out-of-tree modules, which can take seconds. Any thread. Returns a new object with the digests
 * of those that the certificate's key has signed as its keys, or a string with the reason that the file is unusable.
 */
json_t *signer_find_digests(const char *certificate);
/*
 * Rewrites each test of signer in a checked policy as a test of digests. The object signers maps a certificate's path to
 * the result of signer_find_digests(); missing entries are added. Appends a string to warnings for each unusable
 * certificate. Returns 0 or -ENOMEM.
 */
int signers_resolve(const struct policy *policy, const char *name, struct keel_arena *arena, json_t *signers,
		    json_t *warnings);

#endif
