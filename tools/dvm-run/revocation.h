/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The revocations that a client has seen in any state. A state that merely lacks one does not withdraw it. */
#ifndef DVM_RUN_REVOCATION_H
#define DVM_RUN_REVOCATION_H

#include <jansson.h>

/*
 * known maps a digest to {"serial": of the revocation, "seen": of the newest state that listed it}. Adds the state's
 * revocations, and removes those that it withdraws. Returns 0 or -ENOMEM.
 */
int revocations_merge(json_t *known, const json_t *state);

#endif
