// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/map/dhcp.h"

#include <arpa/inet.h>
#include <errno.h>
#include <string.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/number.h"

#define OPTION_RULE 89
#define OPTION_DMR 91
#define OPTION_PORT_PARAMETERS 93
#define OPTION_HEADER_SIZE 4
#define RULE_FIXED_SIZE 7
#define RULE_IS_FORWARDING 0x01

struct dhcp_bytes {
	const uint8_t *at;
	size_t size;
};

/* dhclient leaves out a byte's leading zero. */
static bool dhcp_decode(const char *text, struct keel_buffer *bytes)
{
	const bool has_colons = strchr(text, ':');

	while (*text) {
		const size_t digits = has_colons ? strcspn(text, ":") : 2;
		uint8_t byte = (uint8_t)keel_hex_digit(*text);

		if (keel_hex_digit(*text) < 0 || digits > 2)
			return false;
		if (digits == 2 && keel_hex_decode(text, 1, &byte))
			return false;
		keel_buffer_append(bytes, &byte, 1);
		text += digits;
		text += *text == ':';
	}
	return !bytes->failed;
}

/* Returns the first size bytes of from and skips them; NULL if it has fewer. */
static const uint8_t *dhcp_take(struct dhcp_bytes *from, size_t size)
{
	const uint8_t *start = from->at;

	if (size > from->size)
		return NULL;
	from->at += size;
	from->size -= size;
	return start;
}

/* Returns the code of the next option, or -1 if it is truncated. */
static int dhcp_take_option(struct dhcp_bytes *from, struct dhcp_bytes *content)
{
	const uint8_t *header = dhcp_take(from, OPTION_HEADER_SIZE);

	if (!header)
		return -1;
	content->size = header[2] << 8 | header[3];
	content->at = dhcp_take(from, content->size);
	return content->at ? header[0] << 8 | header[1] : -1;
}

/* Copies a prefix into a zeroed address. A receiver ignores the bits beyond the length (RFC 7598 4.1). */
static void dhcp_copy_prefix(void *address, const void *prefix, unsigned length)
{
	uint8_t *bytes = address;

	memcpy(bytes, prefix, (length + 7) / 8);
	if (length % 8)
		bytes[length / 8] &= 0xff00 >> length % 8;
}

static bool dhcp_take_prefix6(struct dhcp_bytes *from, void *address, uint8_t *length)
{
	const uint8_t *bits = dhcp_take(from, 1);
	const uint8_t *prefix = bits && *bits <= 128 ? dhcp_take(from, (*bits + 7U) / 8) : NULL;

	if (!prefix)
		return false;
	*length = *bits;
	dhcp_copy_prefix(address, prefix, *bits);
	return true;
}

static bool dhcp_read_ports(struct dhcp_bytes content, struct osnc_nat64_map_rule *rule)
{
	const uint8_t *field = dhcp_take(&content, 4);

	if (!field || field[0] > 15 || field[1] > 16)
		return false;
	rule->psid_offset = field[0];
	rule->psid_length = field[1];
	rule->psid = (field[2] << 8 | field[3]) >> (16 - field[1]);
	return true;
}

static bool dhcp_read_rule(struct dhcp_bytes content, struct osnc_nat64_map_rule *rule)
{
	const uint8_t *field = dhcp_take(&content, RULE_FIXED_SIZE);

	if (!field || field[1] > 48 || field[2] > 32)
		return false;
	*rule = (struct osnc_nat64_map_rule){ .flags = field[0] & RULE_IS_FORWARDING ? OSNC_NAT64_MAP_F_MESH : 0,
					      .ea_length = field[1],
					      .length4 = field[2],
					      .psid_offset = MAP_DEFAULT_PSID_OFFSET };
	dhcp_copy_prefix(&rule->prefix4, field + 3, rule->length4);
	if (!dhcp_take_prefix6(&content, rule->prefix6, &rule->length6))
		return false;
	while (content.size) {
		struct dhcp_bytes inner;
		const int code = dhcp_take_option(&content, &inner);

		if (code < 0 || (code == OPTION_PORT_PARAMETERS && !dhcp_read_ports(inner, rule)))
			return false;
	}
	return true;
}

/* Returns NULL, or the fault. */
static const char *dhcp_read_domain(struct dhcp_bytes rest, struct map_domain *domain)
{
	unsigned relays = 0;

	while (rest.size) {
		struct dhcp_bytes content;
		const int code = dhcp_take_option(&rest, &content);

		if (code < 0)
			return "it is truncated";
		if (code == OPTION_RULE && domain->count == MAP_DHCP_RULES_MAX)
			return "it has more than 512 rules";
		if (code == OPTION_RULE && !dhcp_read_rule(content, &domain->rule[domain->count++]))
			return "a rule (option 89) is malformed";
		if (code == OPTION_DMR && !dhcp_take_prefix6(&content, &domain->relay.address, &domain->relay.length))
			return "the default mapping rule (option 91) is malformed";
		relays += code == OPTION_DMR;
	}
	if (!domain->count)
		return "it has no rule (option 89)";
	return relays == 1 ? NULL : "it must have exactly one default mapping rule (option 91)";
}

int map_dhcp_parse(const char *text, struct map_domain *domain, struct keel_buffer *error)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer bytes = { 0 };
	const char *fault = "it is not hexadecimal";

	memset(domain, 0, sizeof(*domain));
	if (dhcp_decode(text, &bytes))
		fault = dhcp_read_domain((struct dhcp_bytes){ bytes.data, bytes.len }, domain);
	if (!fault)
		return 0;
	keel_buffer_printf(error, "invalid DHCPv6 option 95: %s", fault);
	return -EINVAL;
}

static bool map_rule_contains(const struct osnc_nat64_map_rule *rule, const struct prefix6 *delegated)
{
	struct in6_addr start = { 0 };

	dhcp_copy_prefix(&start, &delegated->address, rule->length6);
	return delegated->length >= rule->length6 && !memcmp(&start, rule->prefix6, sizeof(start));
}

/* Moves the forwarding rules other than basic to the front, and returns their number. */
static size_t map_domain_keep_forwarding(struct map_domain *domain, size_t basic)
{
	size_t kept = 0;

	for (size_t i = 0; i < domain->count; i++) {
		struct osnc_nat64_map_rule rule = domain->rule[i];

		if (i == basic || !(rule.flags & OSNC_NAT64_MAP_F_MESH))
			continue;
		rule.flags = 0;
		/* The EA bits of each customer have its PSID. */
		if (rule.length4 + rule.ea_length > 32)
			rule.psid = rule.psid_length = 0;
		domain->rule[kept++] = rule;
	}
	return kept;
}

bool map_domain_select(struct map_domain *domain, const struct prefix6 *delegated, size_t count)
{
	struct osnc_nat64_map_rule basic = { 0 };
	size_t found = domain->count, others;

	for (size_t i = 0; i < domain->count; i++) {
		for (const struct prefix6 *prefix = delegated; prefix < delegated + count; prefix++) {
			if (domain->rule[i].length6 <= basic.length6 || !map_rule_contains(&domain->rule[i], prefix))
				continue;
			found = i;
			basic = domain->rule[i];
			memcpy(basic.end_user, &prefix->address, sizeof(basic.end_user));
			basic.end_user_length = prefix->length;
		}
	}
	if (found == domain->count)
		return false;
	others = map_domain_keep_forwarding(domain, found);
	memmove(domain->rule + 1, domain->rule, others * sizeof(basic));
	domain->rule[0] = basic;
	domain->count = 1 + others;
	return true;
}
