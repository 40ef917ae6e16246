// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/discovery/domain_facts.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>

#include "porcupined/discovery/discovery.h"
#include "porcupined/keys/acme/acme.h"
#include "porcupined/keys/keyring.h"
#include "porcupined/node/smarthost.h"
#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/endpoint.h"
#include "tools/lib/keel/number.h"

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

/* getifaddrs() needs netlink, which the service's sandbox denies. */
static void interfaces_list_ipv4(json_t *addresses)
{
	KEEL_AUTO_CLOSE int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	KEEL_AUTO_FREE struct ifreq *rows = NULL;
	struct ifconf list = { 0 };
	char text[INET_ADDRSTRLEN];

	if (fd < 0 || ioctl(fd, SIOCGIFCONF, &list) || list.ifc_len <= 0)
		return;
	list.ifc_req = rows = calloc(1, (size_t)list.ifc_len);
	if (!rows || ioctl(fd, SIOCGIFCONF, &list))
		return;
	for (size_t i = 0; i < (size_t)list.ifc_len / sizeof(*rows); i++) {
		struct sockaddr_in address;

		memcpy(&address, &rows[i].ifr_addr, sizeof(address));
		json_array_append_new(addresses,
				      json_string(inet_ntop(AF_INET, &address.sin_addr, text, sizeof(text))));
	}
}

static void interfaces_list_ipv6(json_t *addresses)
{
	FILE *file = fopen("/proc/net/if_inet6", "re");
	char line[128], text[INET6_ADDRSTRLEN];
	struct in6_addr address;

	if (!file)
		return;
	while (fgets(line, sizeof(line), file))
		if (!keel_hex_decode(line, sizeof(address), &address))
			json_array_append_new(addresses,
					      json_string(inet_ntop(AF_INET6, &address, text, sizeof(text))));
	fclose(file);
}

void domain_facts_init(struct zone_facts *facts, const struct node *node, const char *domain)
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
	facts->own_addresses = json_copy(facts->own_sources);
	interfaces_list_ipv4(facts->own_addresses);
	interfaces_list_ipv6(facts->own_addresses);
	facts->issuer = acme_issuer(node->acme);
}

void domain_facts_exit(struct zone_facts *facts)
{
	site_exit(&facts->site);
	dkim_ring_wipe(&facts->ring);
	json_decref(facts->own_addresses);
	json_decref(facts->own_sources);
	json_decref(facts->issuer);
	json_decref(facts->route_sources);
}
