/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The services: everything that depends on the open store. They restart when the node's membership changes. */
#ifndef PORCUPINED_DAEMON_SERVICES_H
#define PORCUPINED_DAEMON_SERVICES_H

#include "porcupined/node/node.h"

/* Returns 0, or -errno after logging it. */
int services_start(struct node *node, struct keel_buffer *error);
/* Ends every session and operation; the store stays open. node->stopping is set. */
void services_halt(struct node *node);
void services_free(struct node *node);
/* New rules for the settings, with the postmaster that the local domains give. */
int services_rules_new(struct node *node, const struct node_settings *s, struct rules **out, struct keel_buffer *error);
/* Gives the rules to new sessions, and takes them over on success. */
int services_rules_set(struct node *node, const struct node_settings *s, struct rules *rules);
/* Both, with the certificate that is loaded already. Logs a failure. */
int services_rules_renew(struct node *node, const struct node_settings *s);
/* Logs 'what' with the message in 'error', or else with that of 'ret'. Returns ret. */
int services_fail(const char *what, int ret, struct keel_buffer *error);

#endif
