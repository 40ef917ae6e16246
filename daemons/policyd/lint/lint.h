/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the parts of a valid policy that can never match on this machine. */
#ifndef POLICYD_LINT_H
#define POLICYD_LINT_H

#include <jansson.h>

#include "daemons/policyd/access/access.h"

/*
 * Returns a new array of warnings, each "NAME:LINE: text", or NULL without memory. labels supplies the names of the
 * commands and of the program and map types. Looks up the policy's executable paths in the file system, and its
 * functions in the running kernel.
 */
json_t *lint_policy(const struct policy *policy, const struct access_labels *labels, const char *name);
/* The same for the operands of policyctl revoke, without the prefix. Looks functions up in the running kernel. */
json_t *lint_revocation(const char *subject, const char *object, const char *operation);

#endif
