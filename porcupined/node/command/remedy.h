/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The command or the parameter that resolves an error. A message gets its remedy from these functions, which word it
 * for the caller (porcupinectl, the API or a page), and record it as fields for the answer.
 *
 * The record belongs to the thread that runs the command, since most messages come from code that also runs outside
 * commands. There, the wording is that for porcupinectl.
 */
#ifndef PORCUPINED_NODE_COMMAND_REMEDY_H
#define PORCUPINED_NODE_COMMAND_REMEDY_H

#include "porcupined/node/command/principal.h"

enum remedy_audience { REMEDY_FOR_SHELL, REMEDY_FOR_API, REMEDY_FOR_PAGE };

struct remedy {
	enum remedy_audience audience;
	const char *command, *parameter; /* literals; at most one is set */
	char argument[STORE_ADDRESS_MAX];
};

/* A returned one lasts until the end of the statement. */
struct phrase {
	char text[STORE_ADDRESS_MAX + 80];
};

/* principal is NULL for the control socket. */
enum remedy_audience remedy_audience(const struct principal *principal);
/* Until remedy_end(), *remedy has the latest remedy that this thread has named. */
void remedy_begin(struct remedy *remedy, const struct principal *principal);
void remedy_end(void);

/* " (porcupinectl COMMAND ARGUMENT)", or nothing for a page, which has a form instead. argument may be NULL. */
struct phrase remedy_hint(const char *command, const char *argument);
/* " (see porcupinectl COMMAND)", or nothing for a page. */
struct phrase remedy_see(const char *command);
/* "porcupinectl COMMAND ARGUMENT" for every caller: for a command that has no page. */
struct phrase remedy_command(const char *command, const char *argument);
/* A parameter of the running command: --force, "force", or the option Force. */
struct phrase remedy_option(const char *parameter);
/* Selects the caller's text, where the option is not spelled like its parameter. */
const char *remedy_option_as(const char *parameter, const char *shell, const char *api, const char *page);
/* The cause of -EAGAIN in a cluster, with its remedy. */
const char *remedy_shard_down(void);

#endif
