// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/dns/dns_health.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "porcupined/node/dns/records.h"
#include "porcupined/node/metrics.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/clock.h"
#include "tools/lib/keel/log.h"

#define PROBE_PAUSE_MS 5000
#define PROBE_LATE_MS 700 /* a working resolver needs one round trip to a registry */

struct server {
	char address[NAME_SERVER_SIZE]; /* empty: the slot is free */
	bool is_suspect;
	bool is_down, was_late;          /* by the last probe */
	uint64_t probe_began, probe_due; /* monotonic ms */
	struct dns *client;              /* of the probe */
	struct dns_query *probe;
};

static struct event_base *probe_base;
static struct name_servers configured;

/* Guards the variables below. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
/* Only servers in trouble have a slot. Those behind the stub of systemd-resolved count too. */
static struct server records[2 * NAME_SERVERS_MAX];
static struct name_servers current; /* of plain queries, as of the last tick */
static struct dns_verdict validation, published;

static struct server *server_find(const char *address)
{
	for (size_t i = 0; i < KEEL_COUNT(records); i++)
		if (!strcmp(records[i].address, address))
			return &records[i];
	return NULL;
}

static void server_clear(struct server *server)
{
	dns_query_cancel(&server->probe);
	dns_free(&server->client);
	memset(server, 0, sizeof(*server));
}

static bool servers_are_down(const struct name_servers *servers)
{
	for (unsigned i = 0; i < servers->n; i++) {
		const struct server *server = server_find(servers->address[i]);

		if (!server || !server->is_down)
			return false;
	}
	return servers->n > 0;
}

static void verdict_publish(void)
{
	static const struct dns_verdict outage = {
		.health = DNS_HEALTH_FAILING,
		.text = "the resolver fails or does not answer, so inbound mail cannot be verified and outbound mail is "
			"deferred; check the servers of queue.dns or /etc/resolv.conf",
	};
	const struct dns_verdict *verdict = servers_are_down(&current) ? &outage : &validation;

	if (!strcmp(verdict->text, published.text))
		return;
	published = *verdict;
	if (verdict->health == DNS_HEALTH_UNSIGNED)
		keel_log(KEEL_LOG_ERROR, "cannot validate the DNS root's keys: mail is sent without DANE", "why",
			 verdict->text, NULL);
	else if (verdict->health == DNS_HEALTH_FAILING)
		keel_log(KEEL_LOG_ERROR, "the DNS resolver fails for all domains", "why", verdict->text, NULL);
	else
		keel_log(KEEL_LOG_NOTICE, "the DNS resolver works again", NULL);
	keel_gauge_set(&node_metric.dane_unavailable, verdict->health == DNS_HEALTH_UNSIGNED);
	keel_gauge_set(&node_metric.resolver_failing, verdict->health == DNS_HEALTH_FAILING);
}

/* ---- probes ---- */

static bool probe_is_late(const struct server *server)
{
	return server->probe && keel_clock_ms(CLOCK_MONOTONIC) - server->probe_began >= PROBE_LATE_MS;
}

static void probe_answered(void *arg, struct dns_answer *answer)
{
	struct server *server = arg;
	const bool is_down = !dns_is_answered(answer);

	pthread_mutex_lock(&lock);
	if (is_down && !server->is_down)
		keel_log(KEEL_LOG_WARNING, "a name server fails or does not answer", "server", server->address, NULL);
	if (!is_down && server->is_down)
		keel_log(KEEL_LOG_NOTICE, "a name server works again", "server", server->address, NULL);
	server->is_down = is_down;
	server->was_late = probe_is_late(server);
	server->probe = NULL;
	server->probe_due = keel_clock_ms(CLOCK_MONOTONIC) + PROBE_PAUSE_MS;
	dns_free(&server->client);
	verdict_publish();
	pthread_mutex_unlock(&lock);
}

/*
 * A resolver that has lost its upstream still answers from its cache, so each probe has a new name. The denials of com
 * use NSEC3 opt-out, from which a resolver cannot derive further denials (RFC 8198). A DS query ends at the registry.
 */
static void probe_start(struct server *server)
{
	char name[64];

	snprintf(name, sizeof(name), "resolver-probe-%" PRIu64 ".com", keel_clock_ms(CLOCK_REALTIME));
	server->probe = dns_query_start(server->client, name, RECORDS_DS, probe_answered, server);
}

static void server_tick(struct server *server)
{
	const uint64_t now = keel_clock_ms(CLOCK_MONOTONIC);

	if (server->probe || now < server->probe_due)
		return;
	if (!server->is_suspect && !server->is_down) {
		server_clear(server);
		return;
	}
	server->is_suspect = false;
	server->probe_began = now;
	if (!server->client)
		server->client = dns_new_single(probe_base, server->address);
	if (server->client)
		probe_start(server);
}

static bool servers_contain(const struct name_servers *servers, const char *address)
{
	for (unsigned i = 0; i < servers->n; i++)
		if (!strcmp(servers->address[i], address))
			return true;
	return false;
}

static bool records_are_empty(void)
{
	bool is_empty = true;

	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < KEEL_COUNT(records); i++)
		is_empty &= !*records[i].address;
	pthread_mutex_unlock(&lock);
	return is_empty;
}

void dns_health_start(struct event_base *base, char *const *setting)
{
	probe_base = base;
	name_servers_parse(&configured, setting);
}

void dns_health_tick(void)
{
	struct name_servers plain, upstream;

	if (records_are_empty())
		return;
	plain = configured;
	if (!plain.n)
		name_servers_read(&plain);
	upstream = plain;
	name_servers_bypass_stub(&upstream);
	pthread_mutex_lock(&lock);
	for (struct server *server = records; server < records + KEEL_COUNT(records); server++) {
		if (servers_contain(&plain, server->address) || servers_contain(&upstream, server->address))
			server_tick(server);
		else
			server_clear(server);
	}
	current = plain;
	verdict_publish();
	pthread_mutex_unlock(&lock);
}

void dns_health_stop(void)
{
	pthread_mutex_lock(&lock);
	for (size_t i = 0; i < KEEL_COUNT(records); i++) {
		dns_query_cancel(&records[i].probe);
		dns_free(&records[i].client);
	}
	pthread_mutex_unlock(&lock);
}

/* ---- clients ---- */

void dns_health_suspect(const char *address)
{
	struct server *server;

	pthread_mutex_lock(&lock);
	server = server_find(address);
	if (!server)
		server = server_find("");
	if (server) {
		snprintf(server->address, sizeof(server->address), "%s", address);
		server->is_suspect = true;
	}
	pthread_mutex_unlock(&lock);
}

/* A server that refuses at once costs no time, and may be the only one that knows the site's private names. */
static bool server_is_silent(const struct server *server)
{
	if (!server)
		return false;
	return probe_is_late(server) || (server->is_down && server->was_late);
}

void dns_health_order(const struct name_servers *servers, unsigned order[NAME_SERVERS_MAX])
{
	unsigned silent[NAME_SERVERS_MAX], silent_n = 0, n = 0;

	/* This includes the probes, which start under the lock. */
	if (servers->n == 1) {
		order[0] = 0;
		return;
	}
	pthread_mutex_lock(&lock);
	for (unsigned i = 0; i < servers->n; i++) {
		if (server_is_silent(server_find(servers->address[i])))
			silent[silent_n++] = i;
		else
			order[n++] = i;
	}
	pthread_mutex_unlock(&lock);
	memcpy(order + n, silent, silent_n * sizeof(*silent));
}

void dns_health_set_validation(const struct dns_verdict *verdict)
{
	pthread_mutex_lock(&lock);
	validation = *verdict;
	verdict_publish();
	pthread_mutex_unlock(&lock);
}

json_t *dns_health_problems(void)
{
	json_t *problems = json_array();

	pthread_mutex_lock(&lock);
	if (published.health != DNS_HEALTH_GOOD)
		json_array_append_new(problems, json_string(published.text));
	pthread_mutex_unlock(&lock);
	return problems;
}

json_t *dns_health_servers_down(void)
{
	json_t *addresses = json_array();

	pthread_mutex_lock(&lock);
	for (size_t i = 0; published.health != DNS_HEALTH_FAILING && i < KEEL_COUNT(records); i++)
		if (records[i].is_down)
			json_array_append_new(addresses, json_string(records[i].address));
	pthread_mutex_unlock(&lock);
	return addresses;
}
