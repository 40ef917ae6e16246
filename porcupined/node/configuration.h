/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The settings that a node uses: its file, overridden by the values that are stored for the whole cluster. Stored
 * values are a JSON object of texts by name. No I/O.
 */
#ifndef PORCUPINED_NODE_CONFIGURATION_H
#define PORCUPINED_NODE_CONFIGURATION_H

#include <jansson.h>

#include "porcupined/node/settings.h"

#define NODE_PASSWORD_NAME "dashboard.password" /* a stored value without a row: the password's hash */

struct node_configuration {
	struct node_settings settings;
	struct node_settings base; /* the same without stored values */
	json_t *stored;
	json_t *active;  /* the text of each of the cluster's settings in 'settings' */
	json_t *waiting; /* the names of those that change at the next start, each with true */
	json_t *ignored; /* the names of unusable stored values, each with the cause */
	/* The names of retired settings whose value is overruled, each with true. */
	json_t *retired_file, *retired_stored;
};

/* Returns NULL with the cause in 'error', unless it is a setting of the cluster. */
const struct keel_setting *node_configuration_row(const char *name, struct keel_buffer *error);
/* Returns a value as a JSON string, or NULL if memory is short. */
json_t *node_configuration_text(const struct keel_setting *row, const struct node_settings *settings);
/* Whether the value must not be shown. */
bool node_configuration_is_secret(const char *name);
/* Only the control socket may set such a setting. */
bool node_configuration_is_path(const char *name);
/*
 * Checks a value independently of any machine, and appends its usual spelling to 'canonical'. Returns 0, or -errno with
 * the cause in 'error'.
 */
int node_configuration_check(const char *name, const char *value, struct keel_buffer *canonical,
			     struct keel_buffer *error);
/*
 * 'running' has the values that only a restart changes, and is NULL at a start. An unusable stored value is no failure.
 * Returns NULL if memory is short.
 */
struct node_configuration *node_configuration_new(const struct node_settings *file, json_t *stored,
						  const struct node_configuration *running);
void node_configuration_free(struct node_configuration **configuration);

#endif
