/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Describes the running node as a struct site, and runs the verbs that report it. Main thread. */
#ifndef PORCUPINED_DISCOVERY_DISCOVERY_H
#define PORCUPINED_DISCOVERY_DISCOVERY_H

#include "porcupined/node/node.h"
#include "porcupined/node/site/site.h"

struct remote;

/* The result needs site_exit(). */
struct site discovery_site(const struct node *node);

/* domain.dns, domain.check, user.client.show and site.show */
void discovery_dns_start(struct keel_control_call *call, json_t *request, const struct node *node,
			 struct remote *remote);
void discovery_check_start(struct keel_control_call *call, json_t *request, const struct node *node,
			   struct remote *remote);
void discovery_client_run(struct keel_control_call *call, json_t *request, void *node);
void discovery_site_run(struct keel_control_call *call, json_t *request, void *node);
/* Main thread: the answer of site.show. */
json_t *discovery_site_describe(const struct node *node);

#endif
