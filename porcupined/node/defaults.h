/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Compares a node's settings with the newest level of defaults. No I/O. */
#ifndef PORCUPINED_NODE_DEFAULTS_H
#define PORCUPINED_NODE_DEFAULTS_H

#include "porcupined/node/configuration.h"

#define NODE_DEFAULTS_REMEDY "see porcupinectl upgrade defaults --dry-run, and \"defaults\" in porcupined.conf(5)"

/*
 * Returns an array of the settings that differ from the recommendation, or NULL if memory is short. Each has "name",
 * "value", "recommended" and "source", which is "cluster" or "file" for an explicit value, and otherwise "defaults".
 */
json_t *node_defaults_compare(const struct node_configuration *configuration);
/* Returns the text of keel_defaults_warn(), or NULL if there is none. */
json_t *node_defaults_warning(const struct node_settings *settings);

#endif
