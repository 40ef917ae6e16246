/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the subjects whose program on a bond or bridge can get the packets of a forbidden device that joins later. */
#ifndef POLICYD_LINT_PORT_H
#define POLICYD_LINT_PORT_H

#include <jansson.h>

#include "daemons/policyd/access/access.h"

/* Appends warnings of the form "NAME:LINE: text". @devices is the engine's table. */
void ports_check(const struct access_engine *engine, const struct access_module_table *devices, const char *name,
		 json_t *warnings);

#endif
