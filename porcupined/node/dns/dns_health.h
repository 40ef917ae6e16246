/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The process's record of each name server's health. It orders the servers for all clients, and feeds the log, the
 * metrics and the problems. A query that fails or is late may be its domain's fault, so it only causes a probe of that
 * server, and the probe decides.
 */
#ifndef PORCUPINED_NODE_DNS_DNS_HEALTH_H
#define PORCUPINED_NODE_DNS_DNS_HEALTH_H

#include <jansson.h>

#include "porcupined/node/dns/dns_probe.h"
#include "porcupined/node/dns/name_servers.h"

/* The probes run on this event base. setting: queue.dns. */
void dns_health_start(struct event_base *base, char *const *setting);
/* Once a second, on its thread. */
void dns_health_tick(void);
/* Cancels the probes, before that event base is freed. */
void dns_health_stop(void);

/* The others are for any thread. */
void dns_health_suspect(const char *address);
/* Fills 'order' with the servers' indices: in the list's order, but with the silent servers last. */
void dns_health_order(const struct name_servers *servers, unsigned order[NAME_SERVERS_MAX]);
/* Records the verdict of the validating client. */
void dns_health_set_validation(const struct dns_verdict *verdict);
/* Returns a new array of texts about the resolver as a whole. */
json_t *dns_health_problems(void);
/* Returns a new array with the addresses of the servers that are down while another works. */
json_t *dns_health_servers_down(void);

#endif
