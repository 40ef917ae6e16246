// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/lib/keel/networks.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define MAPPED_PREFIX_BITS 96

struct keel_network {
	struct in6_addr address;
	unsigned long length;
};

static struct in6_addr address_map(struct in_addr v4)
{
	struct in6_addr mapped = { .s6_addr = { [10] = 0xff, [11] = 0xff } };

	memcpy(mapped.s6_addr + 12, &v4, sizeof(v4));
	return mapped;
}

struct in6_addr keel_networks_address(const struct sockaddr *address)
{
	if (address->sa_family == AF_INET)
		return address_map(((const struct sockaddr_in *)(const void *)address)->sin_addr);
	if (address->sa_family == AF_INET6)
		return ((const struct sockaddr_in6 *)(const void *)address)->sin6_addr;
	return in6addr_any;
}

static bool network_contains(const struct keel_network *network, const struct in6_addr *address)
{
	struct in6_addr masked = *address;

	for (unsigned long i = network->length / 8; i < sizeof(masked); i++)
		masked.s6_addr[i] &= i == network->length / 8 ? (uint8_t)(0xff00 >> network->length % 8) : 0;
	return !memcmp(&masked, &network->address, sizeof(masked)) &&
	       IN6_IS_ADDR_V4MAPPED(address) == IN6_IS_ADDR_V4MAPPED(&network->address);
}

/* Returns NULL, or what is wrong. */
static const char *network_parse(const char *text, struct keel_network *out)
{
	static const char syntax[] = "is not ADDRESS or ADDRESS/LENGTH";
	const size_t len = strcspn(text, "/");
	const size_t brackets = len > 2 && text[0] == '[' && text[len - 1] == ']';
	char address[INET6_ADDRSTRLEN], *end;
	unsigned long base = 0;
	struct in_addr v4;

	if (len - 2 * brackets >= sizeof(address))
		return syntax;
	snprintf(address, sizeof(address), "%.*s", (int)(len - 2 * brackets), text + brackets);
	if (inet_pton(AF_INET, address, &v4) == 1) {
		out->address = address_map(v4);
		base = MAPPED_PREFIX_BITS;
	} else if (inet_pton(AF_INET6, address, &out->address) != 1) {
		return syntax;
	}
	out->length = 128;
	if (!text[len])
		return NULL;
	if (text[len + 1] < '0' || text[len + 1] > '9')
		return syntax;
	out->length = strtoul(text + len + 1, &end, 10);
	if (*end)
		return syntax;
	if (out->length > 128 - base)
		return "has a prefix length that is longer than its address";
	out->length += base;
	return network_contains(out, &out->address) ? NULL : "has bits set after its prefix length";
}

struct in6_addr keel_networks_address_parse(const char *text)
{
	char address[INET6_ADDRSTRLEN];
	struct keel_network network;

	snprintf(address, sizeof(address), "%.*s", (int)strcspn(text, "%"), text);
	return network_parse(address, &network) ? in6addr_any : network.address;
}

int keel_networks_parse(char *const *texts, struct keel_networks *out, const char *setting, struct keel_buffer *error)
{
	size_t n = 0;

	*out = (struct keel_networks){ 0 };
	while (texts && texts[n])
		n++;
	if (!n)
		return 0;
	out->list = calloc(n, sizeof(*out->list));
	if (!out->list)
		return -ENOMEM;
	for (; out->n < n; out->n++) {
		const char *problem = network_parse(texts[out->n], &out->list[out->n]);

		if (!problem)
			continue;
		if (error)
			keel_buffer_printf(error, "%s: \"%s\" %s", setting, texts[out->n], problem);
		keel_networks_free(out);
		return -EINVAL;
	}
	return 0;
}

int keel_networks_check(char *const *texts, const char *setting, struct keel_buffer *error)
{
	struct keel_networks networks;
	const int ret = keel_networks_parse(texts, &networks, setting, error);

	keel_networks_free(&networks);
	return ret;
}

void keel_networks_free(struct keel_networks *networks)
{
	free(networks->list);
	*networks = (struct keel_networks){ 0 };
}

bool keel_networks_contain(const struct keel_networks *networks, const struct in6_addr *address)
{
	for (size_t i = 0; i < networks->n && !IN6_IS_ADDR_UNSPECIFIED(address); i++)
		if (network_contains(&networks->list[i], address))
			return true;
	return false;
}

int keel_networks_check_nat64(char *const *texts, const char *setting, struct keel_buffer *error)
{
	const int ret = keel_networks_check(texts, setting, error);

	for (size_t i = 0; !ret && texts && texts[i]; i++) {
		struct keel_network prefix = { 0 };
		bool valid;

		network_parse(texts[i], &prefix);
		valid = prefix.length == 96 || (prefix.length >= 32 && prefix.length <= 64 && prefix.length % 8 == 0);
		if (valid && !IN6_IS_ADDR_V4MAPPED(&prefix.address))
			continue;
		keel_buffer_printf(error, "%s: \"%s\" is not an IPv6 prefix of length 32, 40, 48, 56, 64 or 96",
				   setting, texts[i]);
		return -EINVAL;
	}
	return ret;
}

static struct in6_addr address_extract(const struct in6_addr *address, const struct keel_network *prefix)
{
	struct in6_addr mapped = address_map((struct in_addr){ 0 });
	size_t from = prefix->length / 8;

	for (size_t to = MAPPED_PREFIX_BITS / 8; to < sizeof(mapped); to++) {
		from += from == 8; /* bits 64 to 71 are reserved */
		mapped.s6_addr[to] = address->s6_addr[from++];
	}
	return mapped;
}

struct in6_addr keel_networks_client(const struct in6_addr *address, const struct keel_networks *nat64)
{
	static const struct keel_network well_known = { { .s6_addr = { 0, 0x64, 0xff, 0x9b } }, 96 };
	struct in6_addr client = *address;

	if (IN6_IS_ADDR_V4MAPPED(address))
		return client;
	if (network_contains(&well_known, address))
		return address_extract(address, &well_known);
	for (size_t i = 0; nat64 && i < nat64->n; i++)
		if (nat64->list[i].length <= MAPPED_PREFIX_BITS && network_contains(&nat64->list[i], address))
			return address_extract(address, &nat64->list[i]);
	memset(client.s6_addr + 8, 0, 8);
	return client;
}
