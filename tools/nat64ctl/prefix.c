// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/prefix.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/lib/keel/number.h"

static int parse(const char *text, int family, unsigned width, void *address, uint8_t *length,
		 struct keel_buffer *error)
{
	const char *slash = strchr(text, '/');
	const size_t n = slash ? (size_t)(slash - text) : strlen(text);
	char copy[INET6_ADDRSTRLEN];
	uint64_t bits = width;

	if (slash && keel_number_parse(slash + 1, KEEL_DECIMAL, width, &bits))
		goto wrong;
	if (n >= sizeof(copy))
		goto wrong;
	memcpy(copy, text, n);
	copy[n] = '\0';
	if (inet_pton(family, copy, address) != 1)
		goto wrong;
	*length = (uint8_t)bits;
	return 0;
wrong:
	keel_buffer_printf(error, "'%s' is not an %s prefix", text, family == AF_INET ? "IPv4" : "IPv6");
	return -EINVAL;
}

int prefix4_parse(const char *text, struct prefix4 *out, struct keel_buffer *error)
{
	struct prefix4 prefix;
	const int ret = parse(text, AF_INET, 32, &prefix.address, &prefix.length, error);

	if (!ret)
		*out = prefix;
	return ret;
}

int prefix6_parse(const char *text, struct prefix6 *out, struct keel_buffer *error)
{
	struct prefix6 prefix;
	const int ret = parse(text, AF_INET6, 128, &prefix.address, &prefix.length, error);

	if (!ret)
		*out = prefix;
	return ret;
}

int prefix6_parse_pool6(const char *text, struct prefix6 *out, struct keel_buffer *error)
{
	struct prefix6 prefix;
	const int ret = prefix6_parse(text, &prefix, error);

	if (ret)
		return ret;
	if (prefix.length > 96) {
		keel_buffer_printf(error, "pool6: '%s' must end with /32, /40, /48, /56, /64 or /96", text);
		return -EINVAL;
	}
	*out = prefix;
	return 0;
}

static const char *show(int family, const void *address, uint8_t length, char out[PREFIX_TEXT])
{
	char text[INET6_ADDRSTRLEN] = "?";

	inet_ntop(family, address, text, sizeof(text));
	snprintf(out, PREFIX_TEXT, "%s/%u", text, length);
	return out;
}

const char *prefix4_show(const void *address, uint8_t length, char out[PREFIX_TEXT])
{
	return show(AF_INET, address, length, out);
}

const char *prefix6_show(const void *address, uint8_t length, char out[PREFIX_TEXT])
{
	return show(AF_INET6, address, length, out);
}
