/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The control socket's commands, for pages and the API. Pages reach the site's data in no other way. */
#ifndef PORCUPINED_FRONT_WEB_COMMAND_H
#define PORCUPINED_FRONT_WEB_COMMAND_H

#include "porcupined/node/command/verb.h"
#include "porcupined/node/command/visit.h"

/* Of struct admin_verb; constant once the front has started. */
extern struct keel_buffer console_commands;

/* Returns NULL if there is no such command. */
const struct admin_verb *console_command_find(const char *name);

/*
 * Has the core run one of the ops that lead to a command, for the visit with that number. Blocks. Sets *answer to the
 * control socket's answer, with "ok" and perhaps "error", or to NULL if out of memory. Returns 0 or -errno.
 */
int console_op_run(uint64_t visit, struct visit_request request, json_t **answer);
/* The same for an op whose argument is a command's request, which it takes over. */
int console_request_run(uint64_t visit, enum visit_op op, json_t *request, json_t **answer);
/* The same for request["verb"], which the core authorizes and logs. Returns the HTTP status. */
int console_command_run(uint64_t visit, json_t *request, json_t **answer);

/* Whether the principal's role has the command for any arguments: for menus and buttons. */
bool console_command_is_offered(const struct principal *principal, const char *verb);
/* As access_is_lasting(); without a request, whether that holds for some. */
bool console_command_is_lasting(const char *verb, json_t *request);

#endif
