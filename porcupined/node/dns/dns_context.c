// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/dns/dns_context.h"

#include <pthread.h>
#include <stdlib.h>
#include <unbound-event.h>
#include <unbound.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"

static const char *const options[][2] = {
	/* libunbound drops an answer that comes after it has repeated the query. dns.c repeats queries instead. */
	{ "infra-cache-min-rtt:", "20000" },
	{ "tcp-auth-query-timeout:", "20000" },
	/* Recent versions accept an empty answer without SOA, as dnsmasq gives, only the third time. */
	{ "outbound-msg-retry:", "3" },
	/* Domains that never answer must not use up the ports. */
	{ "outgoing-range:", "256" },
	/* The resolver knows the names of private addresses. */
	{ "unblock-lan-zones:", "yes" },
	{ "rrset-roundrobin:", "no" },
	{ "trust-anchor-signaling:", "no" },
};

/* libunbound would deny these itself, but a site's resolver may serve them. */
static const char *const forwarded_zones[] = { "test.", "home.arpa.", "127.in-addr.arpa." };

/* libunbound writes global variables when it configures or deletes a context. */
static pthread_mutex_t library_lock = PTHREAD_MUTEX_INITIALIZER;

static int context_configure(struct ub_ctx *unbound, const char *server, const char *trust_anchor)
{
	int ret = ub_ctx_debugout(unbound, NULL);

	for (size_t i = 0; !ret && i < KEEL_COUNT(options); i++)
		ret = ub_ctx_set_option(unbound, options[i][0], options[i][1]);
	if (ret)
		return ret;
	/* Without a forwarder, libunbound would contact the root servers itself. */
	ret = ub_ctx_set_fwd(unbound, server);
	if (ret)
		return ret;
	if (trust_anchor)
		ret = ub_ctx_add_ta_file(unbound, trust_anchor);
	else
		ret = ub_ctx_set_option(unbound, "module-config:", "iterator");
	/* This also ends the configuration, and reads the trust anchor. */
	for (size_t i = 0; !ret && i < KEEL_COUNT(forwarded_zones); i++)
		ret = ub_ctx_zone_remove(unbound, forwarded_zones[i]);
	return ret;
}

int dns_context_new(struct event_base *base, const char *server, const char *trust_anchor, struct dns_context **out)
{
	struct dns_context *context = malloc(sizeof(*context));
	int ret = UB_NOMEM;

	if (!context)
		return ret;
	*context = (struct dns_context){ .created = keel_clock_ms(CLOCK_MONOTONIC), .references = 1 };
	pthread_mutex_lock(&library_lock);
	context->unbound = ub_ctx_create_event(base);
	if (context->unbound)
		ret = context_configure(context->unbound, server, trust_anchor);
	pthread_mutex_unlock(&library_lock);
	if (ret)
		dns_context_put(&context);
	*out = context;
	return ret;
}

void dns_context_put(struct dns_context **at)
{
	struct dns_context *context = keel_take(*at);

	if (!context || --context->references)
		return;
	pthread_mutex_lock(&library_lock);
	ub_ctx_delete(context->unbound);
	pthread_mutex_unlock(&library_lock);
	free(context);
}
