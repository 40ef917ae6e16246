/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The UDP association with an IPFIX collector: batches events, repeats the templates, and notices outages. */
#ifndef NAT64CTL_LOG_COLLECTOR_H
#define NAT64CTL_LOG_COLLECTOR_H

#include "tools/lib/keel/endpoint.h"
#include "tools/nat64ctl/log/ipfix.h"

/* Times are monotonic milliseconds. */
struct collector {
	const char *name;
	char host[256];   /* the name to resolve; empty for an address */
	unsigned lookups; /* that have succeeded */
	struct keel_endpoint endpoint;
	int socket;
	bool connected;
	bool paced; /* sleep after each message, so that a long list does not overflow the collector's socket */
	bool down;
	bool has_failed; /* since the last lookup */
	uint64_t failed_at, templates_at;
	struct ipfix_message message;
};

/* name is HOST:PORT, and is borrowed. Returns 0, or -errno with error. */
int collector_init(struct collector *collector, const char *name, struct keel_buffer *error);
void collector_exit(struct collector *collector);
void collector_put(struct collector *collector, const struct ipfix_event *event);
void collector_flush(struct collector *collector);
/* Call it about once a second. Flushes, and returns true if the collector has returned from an outage. */
bool collector_tick(struct collector *collector);

#endif
