/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Which principal may run which verb, with which arguments. No I/O; role_protect() adds the rule that needs the store. */
#ifndef PORCUPINED_ADMIN_ACCESS_H
#define PORCUPINED_ADMIN_ACCESS_H

#include "porcupined/admin/principal.h"
#include "tools/lib/keel/buffer.h"

struct admin_verb;

/* A verb's least role, and flags. */
enum access {
	ACCESS_ROLE_MASK = 7,
	ACCESS_READS = 1 << 3,   /* it changes nothing */
	ACCESS_OWNER = 1 << 4,   /* every account may run it on itself */
	ACCESS_SHOWS = 1 << 5,   /* without optional parameters, it is ACCESS_VIEW */
	ACCESS_REVIVES = 1 << 6, /* it can act on a removed account */
	ACCESS_EVENTS = 1 << 7,  /* the answer has trace "events", which are reduced to the principal's domains */
	ACCESS_PROOF = 1 << 8,   /* on the own account, it needs the current password */
	ACCESS_LOCKS = 1 << 9,   /* it would lock the principal out of the own account */
	ACCESS_LASTING =
		1 << 10, /* its effect outlasts the session: with auth.fresh_proof, it needs the current password */
	ACCESS_NAMES = 1 << 11, /* it creates the address that it is given */

	ACCESS_LOCAL = ROLE_NONE, /* only the control socket and the node itself */
	ACCESS_VIEW = ROLE_READ_ONLY | ACCESS_READS,
	ACCESS_HELP_DESK = ROLE_HELP_DESK,
	ACCESS_DOMAIN = ROLE_DOMAIN_ADMINISTRATOR,
	ACCESS_SITE = ROLE_ADMINISTRATOR,
};

bool access_is_local(const struct admin_verb *verb);
bool access_is_change(const struct admin_verb *verb, json_t *request);
/* Whether the principal may use the verb in full on some object. */
bool access_is_offered(const struct admin_verb *verb, const struct principal *principal);
/* Returns 0, or -EACCES or -EINVAL with error. Sets a listing's default domains to the principal's. */
int access_check(const struct admin_verb *verb, const struct principal *principal, json_t *request,
		 struct keel_buffer *error);
/* Sets the canonical address on which the request acts. Returns false if it has none. */
bool access_subject(const struct admin_verb *verb, json_t *request, char out[STORE_ADDRESS_MAX]);
/* Removes the other domains' data from a verb's result. */
void access_filter(const struct admin_verb *verb, const struct principal *principal, json_t *result);

#endif
