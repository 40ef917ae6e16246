// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/dns/dns.h"

#include <arpa/nameser.h>
#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unbound-event.h>
#include <unbound.h>
#include <errno.h>
#include <unistd.h>

#include "porcupined/node/dns/dns_context.h"
#include "porcupined/node/dns/dns_health.h"
#include "porcupined/node/dns/name_servers.h"
#include "porcupined/node/dns/records.h"
#include "tools/lib/keel/assert.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"

#define ATTEMPTS_MIN 3 /* a server is asked again if there are fewer servers */
#define ATTEMPTS_MAX NAME_SERVERS_MAX
#define ATTEMPT_MS 3000
#define SUSPECT_MS 1000 /* of silence, after which the server is probed */
#define SERVERS_MS 1000 /* between two readings of /etc/resolv.conf */
/* How long a context takes queries, and so the lifetime of its cache. The resolver has the cache that lasts. */
#define CONTEXT_MS 5000
#define VALIDATING_CONTEXT_MS 30000
#define FAILED_CONTEXT_MS 1000 /* bounds the CPU time and memory that failing names can cost */

/* ub_event_callback_type */
enum { SECURITY_BOGUS = 1, SECURITY_SECURE = 2 };

struct attempt {
	struct dns_query *query;
	struct dns_context *context;
	int id;
	unsigned slot;  /* of the context */
	uint64_t began; /* monotonic ms */
	bool is_open, is_reported;
	struct dns_answer answer;
};

struct dns_query {
	struct dns *dns;
	struct event *event;    /* the next attempt, the deadline, and each answer outside of libunbound's stack */
	uint64_t due, deadline; /* monotonic ms; due is that of the next attempt */
	dns_done_fn done;
	void *arg;
	int type;
	unsigned servers_n, attempts_n;
	unsigned order[NAME_SERVERS_MAX];
	struct attempt attempts[ATTEMPTS_MAX]; /* number i goes to server order[i modulo servers_n] */
	char name[];
};

struct dns {
	struct event_base *base;
	char *trust_anchor;
	struct name_servers configured, servers;
	uint64_t servers_due; /* monotonic ms */
	/* One for each attempt: within a context, a repeated query would only join the first. */
	struct dns_context *contexts[ATTEMPTS_MAX];
	struct event *idle;
	size_t queries_n;
	bool is_watched;
};

static uint64_t dns_now(void)
{
	return keel_clock_ms(CLOCK_MONOTONIC);
}

static void timer_set(struct event *event, uint64_t ms)
{
	event_add(event, &(struct timeval){ (time_t)(ms / 1000), (suseconds_t)(ms % 1000 * 1000) });
}

static uint64_t context_lifetime(const struct dns *dns)
{
	return dns->trust_anchor ? VALIDATING_CONTEXT_MS : CONTEXT_MS;
}

void dns_forget(struct dns *dns)
{
	for (size_t i = 0; i < ATTEMPTS_MAX; i++)
		dns_context_put(&dns->contexts[i]);
}

static void contexts_expire(evutil_socket_t fd, short what, void *dns)
{
	dns_forget(dns);
}

static void servers_refresh(struct dns *dns)
{
	struct name_servers servers;

	if (dns_now() < dns->servers_due)
		return;
	dns->servers_due = dns_now() + SERVERS_MS;
	memcpy(&servers, &dns->configured, sizeof(servers));
	if (!servers.n)
		name_servers_read(&servers);
	if (dns->trust_anchor)
		name_servers_bypass_stub(&servers);
	if (servers.n != dns->servers.n || memcmp(servers.address, dns->servers.address, sizeof(servers.address)) != 0)
		dns_forget(dns);
	dns->servers = servers;
}

/* Returns 0 or an error of libunbound. */
static int context_get(struct dns *dns, unsigned index, struct dns_context **out)
{
	struct dns_context **slot = &dns->contexts[index];
	int ret = 0;

	servers_refresh(dns);
	if (*slot && dns_now() - (*slot)->created >= ((*slot)->has_failed ? FAILED_CONTEXT_MS : context_lifetime(dns)))
		dns_context_put(slot);
	if (!*slot) {
		ret = dns_context_new(dns->base, dns->servers.address[index % dns->servers.n], dns->trust_anchor, slot);
		timer_set(dns->idle, context_lifetime(dns));
	}
	if (ret)
		return ret;
	keel_assert(*slot);
	(*slot)->references++;
	*out = *slot;
	return 0;
}

/* ---- attempts ---- */

static void attempt_end(struct attempt *attempt)
{
	attempt->is_open = false;
	if (attempt->context && !dns_is_answered(&attempt->answer))
		attempt->context->has_failed = true;
	event_active(attempt->query->event, EV_TIMEOUT, 0);
}

static void attempt_answered(void *arg, int error, void *packet, int len, int security, char *why, int limited)
{
	struct attempt *attempt = arg;
	struct dns_answer *answer = &attempt->answer;
	const int rcode = error || len < NS_HFIXEDSZ ? ns_r_servfail : ((const uint8_t *)packet)[3] & 15;

	if ((rcode != ns_r_noerror && rcode != ns_r_nxdomain) ||
	    keel_buffer_append(&answer->response, packet, (size_t)len))
		answer->status = DNS_FAILED;
	else if (security == SECURITY_BOGUS)
		answer->status = DNS_BOGUS;
	else
		answer->status = security == SECURITY_SECURE ? DNS_SECURE : DNS_INSECURE;
	answer->is_nxdomain = rcode == ns_r_nxdomain;
	snprintf(answer->why, sizeof(answer->why), "%s", why ? why : "");
	attempt_end(attempt);
}

/* libunbound reports a shortage of descriptors or memory with the same error. */
static bool anchor_is_missing(const struct dns *dns)
{
	return dns->trust_anchor && access(dns->trust_anchor, R_OK) && (errno == ENOENT || errno == EACCES);
}

static void attempt_start(struct dns_query *query)
{
	const unsigned index = query->attempts_n++;
	struct attempt *attempt = &query->attempts[index];
	const unsigned turn = index % query->servers_n;
	int ret;

	attempt->slot = index - turn + query->order[turn];
	keel_assert(attempt->slot < ATTEMPTS_MAX);
	ret = context_get(query->dns, attempt->slot, &attempt->context);
	attempt->began = dns_now();
	query->due = attempt->began + ATTEMPT_MS;
	attempt->query = query;
	attempt->is_open = true;
	attempt->answer.lacks_anchor = ret == UB_INITFAIL && anchor_is_missing(query->dns);
	if (!ret)
		ret = ub_resolve_event(attempt->context->unbound, query->name, query->type, ns_c_in, attempt,
				       attempt_answered, &attempt->id);
	if (!ret)
		return;
	if (ret == UB_SYNTAX && attempt->context)
		attempt->answer = (struct dns_answer){ .status = DNS_INSECURE, .is_nxdomain = true };
	attempt_end(attempt);
}

static void attempt_report(struct attempt *attempt, uint64_t now)
{
	const struct dns *dns = attempt->query->dns;
	const bool is_suspect = attempt->is_open ? now - attempt->began >= SUSPECT_MS
						 : attempt->answer.status == DNS_FAILED;

	if (!dns->is_watched || !is_suspect || attempt->is_reported)
		return;
	attempt->is_reported = true;
	dns_health_suspect(dns->servers.address[attempt->slot % dns->servers.n]);
}

static void attempt_exit(struct attempt *attempt)
{
	if (attempt->is_open) {
		ub_cancel(attempt->context->unbound, attempt->id);
		/* A later query for the name would join this one, which is never repeated in time. */
		attempt->context->has_failed = true;
	}
	dns_context_put(&attempt->context);
	keel_buffer_free(&attempt->answer.response);
}

/* ---- queries ---- */

/* Returns NULL while the server has ended no attempt. */
static struct dns_answer *server_answer(struct dns_query *query, unsigned server)
{
	for (unsigned i = server; i < query->attempts_n; i += query->servers_n)
		if (!query->attempts[i].is_open)
			return &query->attempts[i].answer;
	return NULL;
}

bool dns_is_stripped(const struct dns_answer *answer)
{
	return answer->status == DNS_BOGUS && !records_have_signature(answer->response.data, answer->response.len);
}

/* Returns NULL while the query is undecided. */
static struct dns_answer *query_answer(struct dns_query *query)
{
	struct dns_answer *worst = NULL;

	for (unsigned i = 0; i < query->attempts_n; i++)
		if (dns_is_answered(&query->attempts[i].answer))
			return &query->attempts[i].answer;
	for (unsigned server = 0; server < query->servers_n; server++) {
		struct dns_answer *answer = server_answer(query, server);

		if (!answer)
			return NULL;
		/* An answer without signatures can turn DANE off, so any other failure takes precedence. */
		if (!worst || answer->status == DNS_FAILED || dns_is_stripped(worst))
			worst = answer;
	}
	return worst;
}

static bool query_has_attempt_left(const struct dns_query *query)
{
	return query->attempts_n < query->servers_n || query->attempts_n < ATTEMPTS_MIN;
}

static void query_finish(struct dns_query *query, struct dns_answer *found)
{
	struct dns_answer answer = { .status = DNS_FAILED };
	const dns_done_fn done = query->done;
	void *arg = query->arg;

	if (found) {
		answer = *found;
		found->response = (struct keel_buffer){ 0 };
	}
	dns_query_cancel(&query);
	done(arg, &answer);
	keel_buffer_free(&answer.response);
}

static void query_advance(evutil_socket_t fd, short what, void *arg)
{
	struct dns_query *query = arg;
	struct dns_answer *answer = query_answer(query);
	const struct attempt *last = &query->attempts[query->attempts_n - 1];
	const bool has_failed = !last->is_open;
	const uint64_t now = dns_now();
	uint64_t next = query->deadline;

	for (unsigned i = 0; i < query->attempts_n; i++)
		attempt_report(&query->attempts[i], now);
	if (answer || now >= query->deadline) {
		query_finish(query, answer);
		return;
	}
	if (query_has_attempt_left(query) &&
	    (now >= query->due || (has_failed && query->attempts_n < query->servers_n))) {
		/* First, since setting the timer would cancel the activation by an immediate answer. */
		timer_set(query->event, MIN(next - now, SUSPECT_MS));
		attempt_start(query);
		return;
	}
	if (query_has_attempt_left(query) && query->due < next)
		next = query->due;
	if (now < last->began + SUSPECT_MS)
		next = MIN(next, last->began + SUSPECT_MS);
	timer_set(query->event, next - now);
}

struct dns_query *dns_query_start(struct dns *dns, const char *name, int type, dns_done_fn done, void *arg)
{
	struct dns_query *query = calloc(1, sizeof(*query) + strlen(name) + 1);

	if (!query)
		return NULL;
	query->event = evtimer_new(dns->base, query_advance, query);
	if (!query->event) {
		free(query);
		return NULL;
	}
	servers_refresh(dns);
	query->dns = dns;
	query->done = done;
	query->arg = arg;
	query->type = type;
	query->servers_n = dns->servers.n;
	query->deadline = dns_now() + DNS_DEADLINE_SECONDS * UINT64_C(1000);
	memcpy(query->name, name, strlen(name) + 1);
	dns->queries_n++;
	dns_health_order(&dns->servers, query->order);
	timer_set(query->event, SUSPECT_MS);
	attempt_start(query);
	return query;
}

void dns_query_cancel(struct dns_query **at)
{
	struct dns_query *query = keel_take(*at);

	if (!query)
		return;
	for (unsigned i = 0; i < query->attempts_n; i++)
		attempt_exit(&query->attempts[i]);
	query->dns->queries_n--;
	event_free(query->event);
	free(query);
}

struct dns *dns_new(struct event_base *base, char *const *servers)
{
	struct dns *dns = calloc(1, sizeof(*dns));

	if (!dns)
		return NULL;
	dns->base = base;
	name_servers_parse(&dns->configured, servers);
	dns->idle = evtimer_new(base, contexts_expire, dns);
	if (!dns->idle)
		dns_free(&dns);
	return dns;
}

struct dns *dns_new_single(struct event_base *base, const char *address)
{
	struct dns *dns = dns_new(base, NULL);

	if (!dns)
		return NULL;
	snprintf(dns->configured.address[0], NAME_SERVER_SIZE, "%s", address);
	dns->configured.n = 1;
	return dns;
}

void dns_watch(struct dns *dns)
{
	dns->is_watched = true;
}

struct dns *dns_new_validating(const struct dns *plain, const char *trust_anchor)
{
	struct dns *dns = dns_new(plain->base, NULL);

	if (!dns)
		return NULL;
	dns->configured = plain->configured;
	dns->is_watched = plain->is_watched;
	dns->trust_anchor = strdup(trust_anchor);
	if (!dns->trust_anchor)
		dns_free(&dns);
	return dns;
}

void dns_free(struct dns **at)
{
	struct dns *dns = keel_take(*at);

	if (!dns)
		return;
	keel_assert(!dns->queries_n);
	dns_forget(dns);
	if (dns->idle)
		event_free(dns->idle);
	free(dns->trust_anchor);
	free(dns);
}

bool dns_bypasses_stub(const struct dns *dns)
{
	return dns->servers.is_upstream;
}
