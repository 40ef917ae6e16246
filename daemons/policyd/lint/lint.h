/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the parts of a valid policy that can never match on this machine, or allow more than they seem to. */
#ifndef POLICYD_LINT_H
#define POLICYD_LINT_H

#include <jansson.h>

#include "daemons/policyd/access/access.h"

/*
 * Returns a new array of warnings, each "NAME:LINE: text", or NULL without memory.
 * Looks up the policy's executable paths in the file system, and its functions in the running kernel.
 */
json_t *lint_policy(const struct access_engine *engine, const char *name);
/* The same for the operands of policyctl revoke, without the prefix. Looks functions up in the running kernel. */
json_t *lint_revocation(const char *subject, const char *object, const char *operation);

#endif
