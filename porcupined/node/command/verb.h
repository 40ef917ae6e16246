/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The declaration of a command, and what follows from that alone. The core enforces it; the pages offer by it. Pure. */
#ifndef PORCUPINED_NODE_COMMAND_VERB_H
#define PORCUPINED_NODE_COMMAND_VERB_H

#include "porcupined/node/command/principal.h"
#include "tools/lib/keel/buffer.h"

struct admin;
struct keel_control_call;
struct node;

/* A verb's least role, and flags. */
enum access {
	ACCESS_ROLE_MASK = 7,
	ACCESS_READS = 1 << 3,    /* it changes nothing */
	ACCESS_OWNER = 1 << 4,    /* every account may run it on itself */
	ACCESS_SHOWS = 1 << 5,    /* without optional parameters, it is ACCESS_VIEW */
	ACCESS_REVIVES = 1 << 6,  /* it can act on a removed account */
	ACCESS_EVENTS = 1 << 7,   /* the answer has trace "events", which are reduced to the principal's domains */
	ACCESS_PROOF = 1 << 8,    /* on the own account, it needs the current password */
	ACCESS_LOCKS = 1 << 9,    /* it would lock the principal out of the own account */
	ACCESS_LASTING = 1 << 10, /* its effect outlasts the session: it needs the current password */
	ACCESS_NAMES = 1 << 11,   /* it creates the address that it is given */

	ACCESS_LOCAL = ROLE_NONE, /* only the control socket and the node itself */
	ACCESS_VIEW = ROLE_READ_ONLY | ACCESS_READS,
	ACCESS_HELP_DESK = ROLE_HELP_DESK,
	ACCESS_DOMAIN = ROLE_DOMAIN_ADMINISTRATOR,
	ACCESS_SITE = ROLE_ADMINISTRATOR,
};

/* Blocks. Returns 0 with *result (a new reference, or NULL), or -errno with error. request is borrowed. */
typedef int verb_run_fn(const struct admin *admin, json_t *request, json_t **result, struct keel_buffer *error);
/* Main thread. Ends the call, now or later. principal is valid until then; it is NULL for the socket and the node. */
typedef void verb_start_fn(struct keel_control_call *call, json_t *request, struct node *node,
			   const struct principal *principal);
/* After run() has succeeded, the node restarts its services. This runs when no session is left and the store is open. */
typedef int verb_commit_fn(struct node *node, struct keel_buffer *error);

/* The rows are generated from porcupined/commands. */
struct admin_verb {
	const char *name; /* "user.add" */
	verb_run_fn *run;
	verb_start_fn *start;   /* in place of run */
	verb_commit_fn *commit; /* may be NULL */
	const char *help;
	const char *parameters; /* see parameter.h */
	unsigned access;        /* enum access */
	unsigned version;       /* the least CLUSTER_VERSION_* at which it may change something */
	const char *counts;     /* the members of the result that count its changes, or NULL */
	bool is_long;           /* minutes: has progress, can be cancelled */
	bool domains;           /* changes which domains are local */
	bool in_site_history;
};

/* Adds "changed" to the result of a verb that can change something, unless the handler has. Returns its truth. */
bool verb_result_complete(const struct admin_verb *verb, json_t *request, json_t *result);
/* For a handler that may find nothing to change. */
void verb_result_set_changed(json_t *result, bool changed);

bool verb_takes(const struct admin_verb *verb, const char *name);
bool access_is_local(const struct admin_verb *verb);
bool access_is_change(const struct admin_verb *verb, json_t *request);
/* Whether the principal may use the verb in full on some object. */
bool access_is_offered(const struct admin_verb *verb, const struct principal *principal);
/* Whether a verb that can change something is only asked to show it. */
bool access_only_shows(const struct admin_verb *verb, json_t *request);
/* Whether the request creates a credential or a route of mail that outlasts the session. */
bool access_is_lasting(const struct admin_verb *verb, json_t *request);

static inline enum role verb_role(const struct admin_verb *verb)
{
	return verb->access & ACCESS_ROLE_MASK;
}

#endif
