// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/outbound/dnssec.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "porcupined/node/metrics.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"

#define QUERY_SECONDS 15
#define ROOT_CHECK_MS 30000 /* how long a verdict on the root's keys holds */
#define TYPE_DNSKEY 48

struct dnssec_query {
	LIST_ENTRY(dnssec_query) link;
	struct dnssec *dnssec;
	struct event *event; /* the time-out, and the delivery of the answer outside of ub_process() */
	struct ub_result *result;
	dnssec_done_fn done;
	void *arg;
	int type, id;
	bool submitted; /* libunbound knows id */
	bool at_root;   /* the root's keys are being checked first */
	char name[];
};

struct dnssec {
	struct event_base *base;
	const struct resolver *resolver;
	struct keel_buffer servers; /* ADDRESS@PORT, each with a NUL */
	char *trust_anchor;
	struct ub_ctx *context;
	struct event *readable;
	unsigned generation; /* of the resolver, when the context was created */
	int error;           /* of libunbound, from the last submission */
	LIST_HEAD(, dnssec_query) queries;
	uint64_t root_due; /* monotonic ms: when the verdict expires */
	bool unavailable;  /* the verdict */
};

static const char *const options[][2] = {
	/* Cached root keys would hide a resolver that has begun to strip signatures. */
	{ "cache-max-ttl:", "300" },
	{ "cache-max-negative-ttl:", "300" },
	/* Domains that never answer must neither use up the ports nor get the resolver marked as down. */
	{ "outgoing-range:", "256" },
	{ "infra-keep-probing:", "yes" },
	{ "infra-host-ttl:", "30" },
	{ "trust-anchor-signaling:", "no" },
};

static void context_read(evutil_socket_t fd, short what, void *arg)
{
	ub_process(arg);
}

static void context_close(struct dnssec *d)
{
	if (d->readable)
		event_free(keel_take(d->readable));
	if (d->context)
		ub_ctx_delete(keel_take(d->context));
}

/* Without a forwarder libunbound would contact the root servers itself, so any failure here is final. */
static int context_set_servers(struct dnssec *d)
{
	const char *servers = (const char *)d->servers.data;
	int ret = 0;

	if (!d->servers.len) {
		ret = ub_ctx_resolvconf(d->context, NULL);
		if (ret == UB_READFILE)
			return ub_ctx_set_fwd(d->context, "127.0.0.1");
	}
	for (size_t at = 0; !ret && at < d->servers.len; at += strlen(servers + at) + 1)
		ret = ub_ctx_set_fwd(d->context, servers + at);
	return ret;
}

static int context_open(struct dnssec *d)
{
	int ret;

	d->generation = resolver_generation(d->resolver);
	d->context = ub_ctx_create();
	if (!d->context)
		return UB_NOMEM;
	ub_ctx_debugout(d->context, NULL);
	ret = ub_ctx_async(d->context, 1);
	for (size_t i = 0; !ret && i < sizeof(options) / sizeof(*options); i++)
		ret = ub_ctx_set_option(d->context, options[i][0], options[i][1]);
	if (!ret)
		ret = context_set_servers(d);
	if (!ret)
		ret = ub_ctx_add_ta_file(d->context, d->trust_anchor);
	if (!ret) {
		d->readable = event_new(d->base, ub_fd(d->context), EV_READ | EV_PERSIST, context_read, d->context);
		if (!d->readable || event_add(d->readable, NULL))
			ret = UB_NOMEM;
	}
	if (ret)
		context_close(d);
	return ret;
}

static void query_answered(void *arg, int error, struct ub_result *result)
{
	struct dnssec_query *q = arg;

	q->submitted = false;
	q->result = result;
	event_active(q->event, EV_TIMEOUT, 0);
}

static void query_submit(struct dnssec_query *q)
{
	struct dnssec *d = q->dnssec;

	event_add(q->event, &(struct timeval){ .tv_sec = QUERY_SECONDS });
	d->error = d->context ? 0 : context_open(d);
	if (!d->error)
		d->error = ub_resolve_async(d->context, q->at_root ? "." : q->name, q->at_root ? TYPE_DNSKEY : q->type,
					    ns_c_in, q, query_answered, &q->id);
	q->submitted = !d->error;
	if (!q->submitted)
		event_active(q->event, EV_TIMEOUT, 0);
}

/* Drops the cache and reads the servers and the trust anchor again. Queries in flight start over. */
static void context_renew(struct dnssec *d)
{
	struct dnssec_query *q;

	context_close(d);
	d->root_due = 0;
	LIST_FOREACH(q, &d->queries, link)
	{
		if (!q->submitted)
			continue;
		q->at_root = true;
		query_submit(q);
	}
}

static enum dnssec_status result_status(const struct ub_result *result)
{
	if (!result)
		return DNSSEC_FAILED;
	if (result->bogus)
		return DNSSEC_BOGUS;
	if (result->rcode != ns_r_noerror && result->rcode != ns_r_nxdomain)
		return DNSSEC_FAILED;
	return result->secure ? DNSSEC_SECURE : DNSSEC_INSECURE;
}

static const char *root_failure(const struct dnssec *d, const struct ub_result *result)
{
	if (d->error == UB_INITFAIL)
		return "cannot load queue.trust_anchor";
	if (d->error)
		return ub_strerror(d->error);
	if (result && result->why_bogus)
		return result->why_bogus;
	if (result_status(result) == DNSSEC_INSECURE)
		return "queue.trust_anchor has no key for the root";
	return "the resolver does not return them";
}

static void root_record(struct dnssec *d, const struct ub_result *result)
{
	const bool unavailable = result_status(result) != DNSSEC_SECURE;

	if (unavailable && !d->unavailable)
		keel_log(KEEL_LOG_ERROR, "cannot validate the DNS root's keys: mail is sent without DANE", "why",
			 root_failure(d, result), "remedy", "set queue.dns to a resolver that passes DNSSEC records",
			 NULL);
	if (!unavailable && d->unavailable)
		keel_log(KEEL_LOG_NOTICE, "the DNS root's keys validate again: DANE is active", NULL);
	d->unavailable = unavailable;
	d->root_due = keel_clock_ms(CLOCK_MONOTONIC) + ROOT_CHECK_MS;
	keel_gauge_set(&node_metric.dane_unavailable, unavailable);
}

static void query_withdraw(struct dnssec_query *q)
{
	if (q->submitted)
		ub_cancel(q->dnssec->context, q->id);
	q->submitted = false;
}

static void query_finish(evutil_socket_t fd, short what, void *arg)
{
	struct dnssec_query *q = arg;
	struct dnssec *d = q->dnssec;
	const dnssec_done_fn done = q->done;
	struct ub_result *result = NULL;
	enum dnssec_status status;

	query_withdraw(q);
	if (q->at_root) {
		root_record(d, q->result);
		ub_resolve_free(keel_take(q->result));
		q->at_root = false;
		if (!d->unavailable) {
			query_submit(q);
			return;
		}
	}
	status = result_status(q->result);
	if (d->unavailable && status != DNSSEC_SECURE)
		status = DNSSEC_UNAVAILABLE;
	else if (status != DNSSEC_FAILED)
		result = keel_take(q->result);
	arg = q->arg;
	dnssec_query_cancel(&q);
	done(arg, status, result);
}

struct dnssec_query *dnssec_query_start(struct dnssec *d, const char *name, int type, dnssec_done_fn done, void *arg)
{
	const uint64_t now = keel_clock_ms(CLOCK_MONOTONIC);
	const bool retry = d->unavailable && d->root_due && now >= d->root_due;
	struct dnssec_query *q = malloc(sizeof(*q) + strlen(name) + 1);

	if (!q)
		return NULL;
	*q = (struct dnssec_query){ .dnssec = d, .type = type, .done = done, .arg = arg };
	memcpy(q->name, name, strlen(name) + 1);
	q->event = evtimer_new(d->base, query_finish, q);
	if (!q->event) {
		free(q);
		return NULL;
	}
	if (retry || d->generation != resolver_generation(d->resolver))
		context_renew(d);
	LIST_INSERT_HEAD(&d->queries, q, link);
	q->at_root = now >= d->root_due;
	if (d->unavailable && !q->at_root)
		event_active(q->event, EV_TIMEOUT, 0);
	else
		query_submit(q);
	return q;
}

void dnssec_query_cancel(struct dnssec_query **query)
{
	struct dnssec_query *q = keel_take(*query);

	if (!q)
		return;
	query_withdraw(q);
	LIST_REMOVE(q, link);
	event_free(q->event);
	ub_resolve_free(q->result);
	free(q);
}

/* Converts ADDRESS, ADDRESS:PORT or [ADDRESS]:PORT, which the settings have validated. */
static void server_append(struct keel_buffer *out, const char *server)
{
	const char *colon = strrchr(server, ':');
	struct in6_addr address;

	if (!colon || inet_pton(AF_INET6, server, &address) == 1)
		keel_buffer_puts(out, server);
	else if (*server == '[')
		keel_buffer_printf(out, "%.*s@%s", (int)(colon - server) - 2, server + 1, colon + 1);
	else
		keel_buffer_printf(out, "%.*s@%s", (int)(colon - server), server, colon + 1);
	keel_buffer_putc(out, '\0');
}

struct dnssec *dnssec_new(struct event_base *base, const struct resolver *resolver, char *const *servers,
			  const char *trust_anchor)
{
	struct dnssec *d = calloc(1, sizeof(*d));

	if (!d)
		return NULL;
	d->base = base;
	d->resolver = resolver;
	d->trust_anchor = strdup(trust_anchor);
	for (size_t i = 0; servers && servers[i]; i++)
		server_append(&d->servers, servers[i]);
	if (!d->trust_anchor || d->servers.failed)
		dnssec_free(&d);
	return d;
}

void dnssec_free(struct dnssec **dnssec)
{
	struct dnssec *d = keel_take(*dnssec);

	if (!d)
		return;
	keel_assert(LIST_EMPTY(&d->queries));
	context_close(d);
	keel_buffer_free(&d->servers);
	free(d->trust_anchor);
	free(d);
}
