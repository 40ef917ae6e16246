// SPDX-License-Identifier: GPL-2.0-or-later
#include <netinet/icmp6.h>
#include <string.h>

#include "tools/lib/keel/cursor.h"
#include "tools/nat64ctl/clat/core/clat.h"

#define OPTION_RDNSS 25
#define OPTION_PREF64 38
#define PREF64_BODY_SIZE 14

/* RFC 8781 4: a lifetime in units of 8 seconds and a length code share 16 bits. */
static void clat_advert_read_pref64(struct clat_advert *advert, struct keel_cursor *body)
{
	static const uint8_t lengths[8] = { 96, 64, 56, 48, 40, 32 };
	struct clat_prefix prefix = { 0 };
	uint16_t field;

	if (keel_cursor_left(body) != PREF64_BODY_SIZE || advert->prefixes == CLAT_PREFIXES_MAX)
		return;
	field = keel_cursor_be16(body);
	prefix.length = lengths[field & 7];
	keel_cursor_copy(body, &prefix.address, prefix.length / 8);
	if (!clat_prefix_is_valid(&prefix))
		return;
	advert->prefix[advert->prefixes].prefix = prefix;
	advert->prefix[advert->prefixes++].lifetime = field & ~7U;
}

static void clat_advert_read_rdnss(struct clat_advert *advert, struct keel_cursor *body)
{
	struct in6_addr address;
	uint32_t lifetime;

	keel_cursor_skip(body, 2);
	lifetime = keel_cursor_be32(body);
	if (keel_cursor_left(body) % sizeof(address))
		return;
	while (advert->servers < CLAT_SERVERS_MAX && keel_cursor_copy(body, &address, sizeof(address))) {
		if (!address.s6_addr32[0] || IN6_IS_ADDR_MULTICAST(&address))
			continue;
		advert->server[advert->servers].address = address;
		advert->server[advert->servers++].lifetime = lifetime;
	}
}

bool clat_advert_parse(struct clat_advert *advert, const void *message, size_t size, const struct in6_addr *source,
		       int hop_limit)
{
	struct nd_router_advert header;
	struct keel_cursor cursor;

	*advert = (struct clat_advert){ .router = *source };
	keel_cursor_init(&cursor, message, size);
	if (hop_limit != 255 || !IN6_IS_ADDR_LINKLOCAL(source) || !keel_cursor_copy(&cursor, &header, sizeof(header)) ||
	    header.nd_ra_type != ND_ROUTER_ADVERT || header.nd_ra_code)
		return false;
	while (keel_cursor_left(&cursor)) {
		const uint8_t type = keel_cursor_u8(&cursor);
		const size_t length = (size_t)keel_cursor_u8(&cursor) * 8;
		const uint8_t *data = length ? keel_cursor_take(&cursor, length - 2) : NULL;
		struct keel_cursor body;

		if (!data)
			return false;
		keel_cursor_init(&body, data, length - 2);
		if (type == OPTION_PREF64)
			clat_advert_read_pref64(advert, &body);
		else if (type == OPTION_RDNSS)
			clat_advert_read_rdnss(advert, &body);
	}
	return true;
}
