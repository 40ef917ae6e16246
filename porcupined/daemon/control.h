/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The control socket: the verbs of porcupined/admin on threads of their own, and those of the node itself. */
#ifndef PORCUPINED_DAEMON_CONTROL_H
#define PORCUPINED_DAEMON_CONTROL_H

#include "porcupined/node/command/verb.h"
#include "porcupined/node/node.h"

/* Main thread, all of them. 0, or -errno with error. */
int control_start(struct node *node, struct keel_buffer *error);
/* Long work under way is asked to stop. */
void control_cancel(struct node *node);
/* Waits for it. */
void control_join(struct node *node);
/* Ends the calls and closes the socket; after the workers. */
void control_stop(struct node *node);

/* main.c: local domains have changed: rules anew, for all loops. Main thread. 0 or -errno, logged. */
int node_refresh(struct node *node);

/* The table of commands. These return NULL if there is no such command. Any thread. */
const struct admin_verb *control_verb_at(size_t index);
const struct admin_verb *control_verb_find(const char *name);

/* Runs on the main thread, perhaps before the start returns. error is 0 or -errno. Takes over answer, which may be NULL. */
typedef void command_done_fn(void *arg, int error, json_t *answer);

/*
 * Authorizes, runs and logs request["verb"]. A NULL principal is the node itself, which may run any command; another must
 * stay valid until done(). The request is borrowed, and may be changed.
 */
void control_command_start(struct node *node, const struct principal *principal, json_t *request, command_done_fn *done,
			   void *arg);

#endif
