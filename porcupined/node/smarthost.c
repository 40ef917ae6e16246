// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/node/smarthost.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define NAME_OCTETS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

/* The service names are those that Postfix' relayhost commonly has. Returns 0 for an invalid port. */
static unsigned port_parse(const char *text)
{
	char *end;
	const unsigned long port = strtoul(text, &end, 10);

	if (end == text)
		return !strcmp(text, "smtp") ? 25 : !strcmp(text, "submission") ? 587 : 0;
	return port < 65536 && !end[strspn(end, " \t")] ? (unsigned)port : 0;
}

static bool host_parse(const char *text, size_t len, struct smarthost *out)
{
	char host[sizeof(out->name) - 2];
	const char *address = host;
	struct in6_addr binary;

	if (!len || len >= sizeof(host))
		return false;
	memcpy(host, text, len);
	host[len] = '\0';
	if (!strncasecmp(host, "IPv6:", 5))
		address += 5;
	if (inet_pton(strchr(host, ':') ? AF_INET6 : AF_INET, address, &binary) == 1)
		return snprintf(out->name, sizeof(out->name), "[%s]", address) > 0;
	memcpy(out->name, host, len + 1);
	return strspn(host, NAME_OCTETS) == len && *host != '.' && !strstr(host, "..");
}

bool smarthost_parse(const char *text, struct smarthost *out)
{
	const char *end = *text == '[' ? strchr(text, ']') : strrchr(text, ':');

	if (!end)
		return false;
	if (*text != '[') {
		out->port = port_parse(end + 1);
		return out->port && host_parse(text, (size_t)(end - text), out);
	}
	out->port = !end[1] ? 25 : end[1] == ':' ? port_parse(end + 2) : 0;
	return out->port && host_parse(text + 1, (size_t)(end - text - 1), out);
}
