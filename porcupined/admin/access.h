/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which principal may run which verb, with which arguments. No I/O; role_protect() adds the rule that needs the store. */
#ifndef PORCUPINED_ADMIN_ACCESS_H
#define PORCUPINED_ADMIN_ACCESS_H

#include "porcupined/node/command/verb.h"
#include "tools/lib/keel/buffer.h"

/* Returns 0, or -EACCES or -EINVAL with error. Sets a listing's default domains to the principal's. */
int access_check(const struct admin_verb *verb, const struct principal *principal, json_t *request,
		 struct keel_buffer *error);
/* Sets the canonical address on which the request acts. Returns false if it has none. */
bool access_subject(const struct admin_verb *verb, json_t *request, char out[STORE_ADDRESS_MAX]);
/* Removes the other domains' data from a verb's result. */
void access_filter(const struct admin_verb *verb, const struct principal *principal, json_t *result);

#endif
