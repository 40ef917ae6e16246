/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The control socket's commands, for pages and the API. Pages reach the site's data in no other way. */
#ifndef PORCUPINED_FRONT_WEB_COMMAND_H
#define PORCUPINED_FRONT_WEB_COMMAND_H

#include <jansson.h>

#include "porcupined/admin/principal.h"

struct admin_verb;
struct node;

/* Runs on the main thread, perhaps before start() returns. error is 0 or -errno. Takes over answer, which may be NULL. */
typedef void command_done_fn(void *arg, int error, json_t *answer);

/* The daemon's table of commands. */
struct commands {
	/* These return NULL if there is no such command. Any thread. */
	const struct admin_verb *(*at)(size_t index);
	const struct admin_verb *(*find)(const char *name);
	/* Main thread. The principal must stay valid until done(). The request is borrowed, and may be changed. */
	void (*start)(struct node *node, const struct principal *principal, json_t *request, command_done_fn *done,
		      void *arg);
};

/* The HTTP status of a command's error. */
int console_command_status(int error);

/*
 * Authorizes, runs and logs request["verb"]. Blocks until the main thread has answered, so it runs on a thread for which
 * the main thread waits only while it runs node->box. A NULL principal is the node itself, which may run any command.
 * Takes over request. Sets *answer to the control socket's answer, with "ok" and perhaps "error", or to NULL if out of
 * memory. Returns the HTTP status.
 */
int console_command_run(struct node *node, const struct principal *principal, json_t *request, json_t **answer);
/* Whether the principal's role has the command for any arguments: for menus and buttons. Any thread. */
bool console_command_is_offered(const struct node *node, const struct principal *principal, const char *verb);
/* As guard_is_lasting(); without a request, whether that holds for some. */
bool console_command_is_lasting(const struct node *node, const char *verb, json_t *request);

#endif
