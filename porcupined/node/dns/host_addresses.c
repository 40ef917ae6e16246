// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/dns/host_addresses.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "tools/lib/keel/cleanup.h"

#define HOSTS_PATH "/etc/hosts"
#define BLANKS " \t\r\n"

static bool address_parse(const char *text, struct resolver_address *address)
{
	*address = (struct resolver_address){ .to.in.sin_family = AF_INET, .len = sizeof(address->to.in) };
	if (inet_pton(AF_INET, text, &address->to.in.sin_addr) == 1)
		return true;
	*address = (struct resolver_address){ .to.in6.sin6_family = AF_INET6, .len = sizeof(address->to.in6) };
	return inet_pton(AF_INET6, text, &address->to.in6.sin6_addr) == 1;
}

bool host_addresses_add(struct host_addresses *addresses, const char *text)
{
	struct resolver_address address;
	bool is_ipv6;

	if (!address_parse(text, &address))
		return false;
	is_ipv6 = address.to.any.sa_family == AF_INET6;
	if (addresses->n[is_ipv6] < HOST_ADDRESSES_MAX)
		addresses->family[is_ipv6][addresses->n[is_ipv6]++] = address;
	return true;
}

static void hosts_each(void (*each)(const char *address, const char *name, void *arg), void *arg)
{
	FILE *file = fopen(HOSTS_PATH, "re");
	char *line = NULL;
	size_t size = 0;

	if (!file)
		return;
	while (getline(&line, &size, file) > 0) {
		const char *address, *name;
		char *rest;

		line[strcspn(line, "#")] = '\0';
		address = strtok_r(line, BLANKS, &rest);
		while (address && (name = strtok_r(NULL, BLANKS, &rest)))
			each(address, name, arg);
	}
	free(line);
	fclose(file);
}

struct name_search {
	const char *name;
	struct host_addresses *addresses;
};

static void name_match(const char *address, const char *name, void *arg)
{
	const struct name_search *search = arg;

	if (!strcasecmp(name, search->name))
		host_addresses_add(search->addresses, address);
}

bool host_addresses_read(struct host_addresses *addresses, const char *name)
{
	hosts_each(name_match, &(struct name_search){ name, addresses });
	return addresses->n[0] || addresses->n[1];
}

struct address_search {
	const struct resolver_address *address;
	struct keel_buffer *names;
};

static void address_match(const char *text, const char *name, void *arg)
{
	const struct address_search *search = arg;
	struct resolver_address address;

	if (address_parse(text, &address) && resolver_address_equal(&address, search->address))
		keel_buffer_append(search->names, name, strlen(name) + 1);
}

void host_names_read(const struct resolver_address *address, struct keel_buffer *names)
{
	hosts_each(address_match, &(struct address_search){ address, names });
}

static bool address_is_global(const struct in6_addr *address)
{
	return (address->s6_addr[0] & 0xfe) != 0xfc && !IN6_IS_ADDR_LINKLOCAL(address);
}

/* RFC 6724 6, rules 1, 2 and 5. Connecting a UDP socket selects a source, and sends nothing. */
static bool ipv6_is_preferred(struct sockaddr_in6 to)
{
	KEEL_AUTO_CLOSE int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct sockaddr_in6 from = { 0 };
	socklen_t len = sizeof(from);

	to.sin6_port = htons(9);
	if (fd < 0 || connect(fd, (const struct sockaddr *)&to, sizeof(to)))
		return false;
	if (getsockname(fd, (struct sockaddr *)&from, &len))
		return false;
	return address_is_global(&from.sin6_addr) == address_is_global(&to.sin6_addr);
}

bool host_ipv4_has_route(const char *text)
{
	KEEL_AUTO_CLOSE int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct sockaddr_in to = { .sin_family = AF_INET, .sin_port = htons(9) };

	if (fd < 0 || inet_pton(AF_INET, text, &to.sin_addr) != 1)
		return true;
	if (!connect(fd, (const struct sockaddr *)&to, sizeof(to)))
		return true;
	/* The second is the answer of a route of the type "unreachable". */
	return errno != ENETUNREACH && errno != EHOSTUNREACH;
}

size_t host_addresses_sort(const struct host_addresses *addresses, unsigned port,
			   struct resolver_address out[HOST_ADDRESSES_MAX])
{
	const bool has_both = addresses->n[0] && addresses->n[1];
	const bool ipv6_first = has_both && ipv6_is_preferred(addresses->family[1][0].to.in6);
	size_t n = 0;

	for (size_t turn = 0; turn / 2 < HOST_ADDRESSES_MAX && n < HOST_ADDRESSES_MAX; turn++) {
		const bool is_ipv6 = turn % 2 != ipv6_first;

		if (turn / 2 >= addresses->n[is_ipv6])
			continue;
		out[n] = addresses->family[is_ipv6][turn / 2];
		if (is_ipv6)
			out[n].to.in6.sin6_port = htons((in_port_t)port);
		else
			out[n].to.in.sin_port = htons((in_port_t)port);
		n++;
	}
	return n;
}
