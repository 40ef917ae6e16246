// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/front/net/proxy.h"

#include <arpa/inet.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "tools/lib/keel/number.h"

#define V1_SIGNATURE "PROXY "
#define V1_LINE_MAX 107
#define V2_SIGNATURE "\r\n\r\n\0\r\nQUIT\n"
#define V2_FIXED_SIZE 16

enum { V1_PROXY, V1_PROTOCOL, V1_SOURCE, V1_DESTINATION, V1_SOURCE_PORT, V1_DESTINATION_PORT, V1_WORDS };
enum { V2_LOCAL = 0x20, V2_PROXY = 0x21 };
enum { V2_TCP4 = 0x11, V2_TCP6 = 0x21, V2_TCP4_SIZE = 12, V2_TCP6_SIZE = 36 };

static void *client_address_init(struct proxy_header *header, sa_family_t family)
{
	header->client.any.sa_family = family;
	return family == AF_INET ? (void *)&header->client.in.sin_addr : (void *)&header->client.in6.sin6_addr;
}

static bool port_is_valid(const char *text)
{
	uint64_t port;

	return !keel_number_parse(text, KEEL_DECIMAL, UINT16_MAX, &port);
}

static enum proxy_result v1_parse(const uint8_t *data, size_t len, struct proxy_header *header)
{
	const uint8_t *end = memchr(data, '\n', len < V1_LINE_MAX ? len : V1_LINE_MAX);
	char line[V1_LINE_MAX], *rest = line, *words[V1_WORDS];
	struct in6_addr destination;
	sa_family_t family;

	if (!end)
		return len < V1_LINE_MAX ? PROXY_INCOMPLETE : PROXY_INVALID;
	header->size = (size_t)(end + 1 - data);
	if (end[-1] != '\r' || memchr(data, '\0', header->size))
		return PROXY_INVALID;
	memcpy(line, data, header->size - 2);
	line[header->size - 2] = '\0';
	for (unsigned i = 0; i < V1_WORDS; i++)
		words[i] = strsep(&rest, " ");
	if (!strcmp(words[V1_PROTOCOL], "UNKNOWN"))
		return PROXY_OK;
	family = strcmp(words[V1_PROTOCOL], "TCP4") != 0 ? AF_INET6 : AF_INET;
	if ((family == AF_INET6 && strcmp(words[V1_PROTOCOL], "TCP6") != 0) || !words[V1_DESTINATION_PORT] || rest ||
	    inet_pton(family, words[V1_SOURCE], client_address_init(header, family)) != 1 ||
	    inet_pton(family, words[V1_DESTINATION], &destination) != 1 || !port_is_valid(words[V1_SOURCE_PORT]) ||
	    !port_is_valid(words[V1_DESTINATION_PORT]))
		return PROXY_INVALID;
	return PROXY_OK;
}

static enum proxy_result v2_parse(const uint8_t *data, size_t len, struct proxy_header *header)
{
	uint8_t command, protocol;

	if (len < V2_FIXED_SIZE)
		return PROXY_INCOMPLETE;
	command = data[12];
	protocol = data[13];
	header->size = V2_FIXED_SIZE + ((size_t)data[14] << 8 | data[15]);
	if ((command != V2_LOCAL && command != V2_PROXY) || header->size > PROXY_HEADER_MAX)
		return PROXY_INVALID;
	if (len < header->size)
		return PROXY_INCOMPLETE;
	if (command == V2_LOCAL || (protocol != V2_TCP4 && protocol != V2_TCP6))
		return PROXY_OK;
	if (header->size - V2_FIXED_SIZE < (protocol == V2_TCP4 ? V2_TCP4_SIZE : V2_TCP6_SIZE))
		return PROXY_INVALID;
	memcpy(client_address_init(header, protocol == V2_TCP4 ? AF_INET : AF_INET6), data + V2_FIXED_SIZE,
	       protocol == V2_TCP4 ? sizeof(struct in_addr) : sizeof(struct in6_addr));
	return PROXY_OK;
}

static bool signature_fits(const uint8_t *data, size_t len, const char *signature, size_t size)
{
	return !memcmp(data, signature, len < size ? len : size);
}

enum proxy_result proxy_header_parse(const uint8_t *data, size_t len, struct proxy_header *header)
{
	memset(header, 0, sizeof(*header));
	if (!len)
		return PROXY_INCOMPLETE;
	if (signature_fits(data, len, V1_SIGNATURE, sizeof(V1_SIGNATURE) - 1))
		return v1_parse(data, len, header);
	if (signature_fits(data, len, V2_SIGNATURE, sizeof(V2_SIGNATURE) - 1))
		return v2_parse(data, len, header);
	return PROXY_INVALID;
}

bool proxy_header_begins(const uint8_t *data, size_t len)
{
	return signature_fits(data, len, V1_SIGNATURE, sizeof(V1_SIGNATURE) - 1) ||
	       signature_fits(data, len, V2_SIGNATURE, sizeof(V2_SIGNATURE) - 1);
}
