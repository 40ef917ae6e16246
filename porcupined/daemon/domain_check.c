// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/daemon/domain_check.h"

#include <errno.h>
#include <event2/event.h>
#include <openssl/err.h>
#include <stdio.h>
#include <stdlib.h>

#include "porcupined/daemon/discovery.h"
#include "porcupined/daemon/domain_state.h"
#include "porcupined/net/resolver.h"
#include "porcupined/node/keyring.h"
#include "porcupined/node/smarthost.h"
#include "porcupined/node/tls.h"
#include "porcupined/zone/zone.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/endpoint.h"
#include "porcupined/net/dns_probe.h"

#define CHECK_SECONDS (DNS_DEADLINE_SECONDS + 1) /* the probe of the resolver ends first */
#define CHECKS_MAX 32
#define STAFF_CHECKS_MAX 16 /* of all roles below administrator */
#define OWN_CHECKS_MAX 8    /* of one such account or token */
#define QUERIES_IN_FLIGHT_MAX 64
#define QUERIES_MAX 256 /* of one check, and for each node: */
#define QUERIES_PER_NODE 8
#define ROUND_US 100000 /* between runs of zone_check() while answers are outstanding */
#define HANDSHAKE_ROUNDS 16

struct domain_check {
	struct domain_check **slot;
	struct keel_control_call *call;
	struct remote *remote;
	struct zone_facts facts;
	json_t *answers;
	struct resolver *resolver;
	struct dns *prober;
	struct dns_query *probe;
	bool validates;
	struct event *round, *deadline;
	struct keel_networks nat64;
	struct tls *tls;
	size_t in_flight, queries_left;
};

struct query {
	struct domain_check *check;
	const char *key; /* of check->answers */
};

static struct domain_check *checks[CHECKS_MAX];
static SSL_CTX *verifier; /* shared while checks overlap, since the system's authorities are slow to load */

/* ---- facts ---- */

static void source_add(json_t *sources, const struct sockaddr_storage *address, sa_family_t family)
{
	char text[KEEL_ENDPOINT_TEXT];
	uint64_t key;

	if (family != AF_UNSPEC && family != address->ss_family)
		return;
	keel_endpoint_peer((const struct sockaddr *)address, text, &key);
	json_array_append_new(sources, json_string(text));
}

/* Connecting a UDP socket selects a route, and sends nothing. */
static void source_find(json_t *sources, const char *destination, sa_family_t family)
{
	struct sockaddr_storage source = { 0 };
	socklen_t len = sizeof(source);
	struct keel_endpoint endpoint;
	KEEL_AUTO_CLOSE int fd = -1;

	if (keel_endpoint_parse(destination, &endpoint))
		return;
	fd = socket(endpoint.address.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0 || connect(fd, &endpoint.address.any, endpoint.len))
		return;
	if (!getsockname(fd, (struct sockaddr *)&source, &len))
		source_add(sources, &source, family);
}

static void facts_init(struct zone_facts *facts, const struct node *node, const char *domain)
{
	const struct route *route = routes_select(&node->rules->routes, NULL, domain);
	const sa_family_t family = route ? route->family : AF_UNSPEC;
	struct smarthost smarthost;

	snprintf(facts->domain, sizeof(facts->domain), "%s", domain);
	site_host_normalize(node->rules->hostname, facts->hostname);
	if (smarthost_parse(route ? route->hop : node->settings->smarthost, &smarthost))
		snprintf(facts->smarthost, sizeof(facts->smarthost), "%s", smarthost.name);
	facts->site = discovery_site(node);
	facts->ring_unknown = keyring_ring(node->keyring, domain, &facts->ring) != 0;
	facts->route_sources = json_array();
	for (size_t i = 0; route && i < route->n_sources; i++)
		source_add(facts->route_sources, &route->sources[i], family);
	/* Documentation addresses, which take the default routes. */
	facts->own_sources = json_array();
	source_find(facts->own_sources, "198.51.100.1:25", family);
	source_find(facts->own_sources, "[2001:db8:ffff::1]:25", family);
}

static void facts_exit(struct zone_facts *facts)
{
	site_exit(&facts->site);
	dkim_ring_wipe(&facts->ring);
	json_decref(facts->own_sources);
	json_decref(facts->route_sources);
}

/* ---- certificates ---- */

static json_t *handshake_run(SSL *client, SSL *server)
{
	BIO *near, *far;

	if (!client || !server || !BIO_new_bio_pair(&near, 0, &far, 0))
		return json_false();
	SSL_set_bio(client, near, near);
	SSL_set_bio(server, far, far);
	for (unsigned i = 0; i < HANDSHAKE_ROUNDS; i++) {
		if (SSL_connect(client) == 1)
			return json_array();
		if (SSL_get_verify_result(client) != X509_V_OK)
			return json_pack("[s]", X509_verify_cert_error_string(SSL_get_verify_result(client)));
		SSL_accept(server);
	}
	return json_pack("[s]", "the TLS handshake fails");
}

/* A handshake in memory gets the chain that a client would get, and verifies it with the system's authorities. */
static json_t *certificate_verify(struct domain_check *check, const char *name)
{
	const struct sockaddr_storage none = { .ss_family = AF_UNIX };
	SSL *client, *server;
	json_t *faults;

	if (!check->tls)
		return json_pack("[s]", "TLS is off");
	if (!verifier)
		verifier = tls_client_new(true);
	if (!verifier)
		return json_false();
	client = tls_client_session(verifier, name, (const struct sockaddr *)&none);
	server = tls_session(check->tls, -1);
	faults = handshake_run(client, server);
	SSL_free(client);
	SSL_free(server);
	ERR_clear_error();
	return faults;
}

/* ---- queries ---- */

static void query_count_end(struct domain_check *check)
{
	if (!--check->in_flight)
		event_active(check->round, EV_TIMEOUT, 0);
	else if (!evtimer_pending(check->round, NULL))
		evtimer_add(check->round, &(struct timeval){ .tv_usec = ROUND_US });
}

/* DNS64 adds AAAA records that the zone lacks, and that other sites do not see. */
/* Takes over the answer. */
static void answer_store(struct domain_check *check, const char *key, json_t *answer)
{
	json_object_set_new(check->answers, key, answer);
	query_count_end(check);
}

static void probe_end(void *arg, struct dns_answer *answer)
{
	struct domain_check *check = arg;
	struct dns_verdict verdict;

	check->probe = NULL;
	dns_probe_evaluate(answer, check->validates, &verdict);
	snprintf(check->facts.resolver_fault, sizeof(check->facts.resolver_fault), "%s", verdict.text);
	check->facts.resolver_fails = verdict.health == DNS_HEALTH_FAILING;
	query_count_end(check);
}

/* Mail through a smarthost needs no answer about other domains, and an internal resolver may give none. */
static int probe_start(struct domain_check *check, const struct node *node)
{
	struct dns *plain;

	if (*check->facts.smarthost)
		return 0;
	check->validates = node->rules->queue.dane;
	check->prober = dns_new(node->base, node->settings->queue_dns);
	if (check->prober && check->validates) {
		plain = check->prober;
		check->prober = dns_new_validating(plain, node->settings->queue_trust_anchor);
		dns_free(&plain);
	}
	if (check->prober)
		check->probe = dns_probe_start(check->prober, probe_end, check);
	if (!check->probe)
		return -ENOMEM;
	check->in_flight++;
	return 0;
}

static bool record_is_synthesized(const struct query *query, const char *record)
{
	const struct in6_addr address = keel_networks_address_parse(record);

	return !strncmp(query->key, "AAAA ", strlen("AAAA ")) && keel_networks_contain(&query->check->nat64, &address);
}

static void query_end(void *arg, int result, const struct keel_buffer *records)
{
	KEEL_AUTO_FREE struct query *query = arg;
	json_t *answer = json_false();

	if (result == -ECANCELED)
		return;
	if (result != -EAGAIN)
		answer = json_array();
	for (size_t at = 0; !result && at < records->len; at += strlen((const char *)records->data + at) + 1) {
		const char *record = (const char *)records->data + at;

		if (!record_is_synthesized(query, record))
			json_array_append_new(answer, json_string(record));
	}
	answer_store(query->check, query->key, answer);
}

static void query_start(struct domain_check *check, const char *key)
{
	const char *name = strchr(key, ' ') + 1;
	struct query *query;
	char type[8];

	snprintf(type, sizeof(type), "%.*s", (int)(name - key - 1), key);
	json_object_set_new(check->answers, key, json_false());
	check->in_flight++;
	check->queries_left--;
	if (!strcmp(type, ZONE_TLS)) {
		answer_store(check, key, certificate_verify(check, name));
		return;
	}
	query = malloc(sizeof(*query));
	if (!query) {
		answer_store(check, key, json_false());
		return;
	}
	*query = (struct query){ check, key };
	resolver_records(check->resolver, type, name, query_end, query);
}

/* ---- the call ---- */

static void verifier_release(void)
{
	for (size_t i = 0; i < CHECKS_MAX; i++)
		if (checks[i])
			return;
	SSL_CTX_free(keel_take(verifier));
}

static void check_free(struct domain_check *check)
{
	*check->slot = NULL;
	resolver_free(&check->resolver);
	dns_query_cancel(&check->probe);
	dns_free(&check->prober);
	if (check->round)
		event_free(check->round);
	if (check->deadline)
		event_free(check->deadline);
	verifier_release();
	tls_free(&check->tls);
	keel_networks_free(&check->nat64);
	json_decref(check->answers);
	facts_exit(&check->facts);
	free(check);
}

static void check_fail(struct domain_check *check, const char *cause)
{
	remote_set_error(check->remote, -EAGAIN);
	check->remote = NULL;
	keel_control_fail(check->call, "cannot check %s: %s", check->facts.domain, cause);
	check_free(check);
}

static void check_finish(evutil_socket_t fd, short what, void *arg)
{
	struct domain_check *check = arg;
	json_t *report = zone_check(&check->facts, check->answers);

	if (!report) {
		check_fail(check, strerror(ENOMEM));
		return;
	}
	domain_state_note(check->facts.domain, report);
	check->remote = NULL; /* the end of the call frees it, and may start another check */
	keel_control_ok(check->call, report);
	check_free(check);
}

static void check_advance(evutil_socket_t fd, short what, void *arg)
{
	struct domain_check *check = arg;
	bool waiting = check->in_flight > 0;
	const char *key;
	json_t *answer;

	json_decref(zone_check(&check->facts, check->answers));
	json_object_foreach(check->answers, key, answer) {
		if (!json_is_null(answer) || !check->queries_left || check->in_flight == QUERIES_IN_FLIGHT_MAX)
			continue;
		query_start(check, key);
		waiting = true;
	}
	if (!waiting)
		check_finish(fd, what, check);
}

static int check_init(struct domain_check *check, const struct node *node, const char *domain)
{
	facts_init(&check->facts, node, domain);
	check->queries_left = QUERIES_MAX + QUERIES_PER_NODE * json_array_size(check->facts.site.exchangers);
	check->tls = tls_get(node->rules->tls);
	check->answers = json_object();
	check->round = evtimer_new(node->base, check_advance, check);
	check->deadline = evtimer_new(node->base, check_finish, check);
	if (!check->answers || !check->round || !check->deadline)
		return -ENOMEM;
	if (keel_networks_parse(node->settings->nat64_prefixes, &check->nat64, NULL, NULL))
		return -ENOMEM;
	if (evtimer_add(check->deadline, &(struct timeval){ .tv_sec = CHECK_SECONDS }))
		return -ENOMEM;
	if (probe_start(check, node))
		return -ENOMEM;
	/* Its own resolver has nothing cached, and can be cancelled. */
	return resolver_new(node->base, node->settings->queue_dns, &check->resolver);
}

static bool remote_is_staff(const struct remote *remote)
{
	return remote && remote->principal && remote->principal->role != ROLE_ADMINISTRATOR;
}

/* Returns the limit that a further check would exceed, or 0. A customer's silent name servers must not block others. */
static int limit_find(const struct remote *remote)
{
	unsigned all = 0, staff = 0, own = 0;

	for (size_t i = 0; i < CHECKS_MAX; i++) {
		if (!checks[i])
			continue;
		all++;
		if (!remote_is_staff(remote) || !remote_is_staff(checks[i]->remote))
			continue;
		staff++;
		own += !strcmp(checks[i]->remote->principal->name, remote->principal->name);
	}
	if (own >= OWN_CHECKS_MAX)
		return OWN_CHECKS_MAX;
	if (staff >= STAFF_CHECKS_MAX)
		return STAFF_CHECKS_MAX;
	return all == CHECKS_MAX ? CHECKS_MAX : 0;
}

void domain_check_start(struct keel_control_call *call, struct remote *remote, const struct node *node,
			const char *domain)
{
	const int limit = limit_find(remote);
	struct domain_check *check;
	size_t slot = 0;
	int ret;

	if (limit) {
		remote_set_error(remote, -EBUSY);
		keel_control_fail(call, "cannot check %s: %d checks are running; try again", domain, limit);
		return;
	}
	while (checks[slot])
		slot++;
	check = checks[slot] = calloc(1, sizeof(*check));
	if (!check) {
		remote_set_error(remote, -ENOMEM);
		keel_control_fail(call, "cannot check %s: %s", domain, strerror(ENOMEM));
		return;
	}
	check->slot = &checks[slot];
	check->call = call;
	check->remote = remote;
	ret = check_init(check, node, domain);
	if (ret)
		check_fail(check, strerror(-ret));
	else if (check->facts.site.incomplete)
		check_fail(check, "this node does not know the cluster's hosts: see porcupinectl cluster status");
	else
		event_active(check->round, EV_TIMEOUT, 0);
}

void domain_check_cancel(void)
{
	for (size_t i = 0; i < CHECKS_MAX; i++)
		if (checks[i])
			check_fail(checks[i], "the node is stopping");
}
