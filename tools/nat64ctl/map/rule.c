// SPDX-License-Identifier: GPL-2.0-or-later
#include "tools/nat64ctl/map/rule.h"

#include <arpa/inet.h>
#include <endian.h>
#include <errno.h>
#include <string.h>

#include "tools/nat64ctl/text.h"

#define MAP_IPV4_OFFSET 80 /* of the IPv4 address within a MAP address, in bits */

static int map_number_parse(const char *name, const char *text, long long most, long long *value,
			    struct keel_buffer *error)
{
	if (text_parse_number(text, value) && *value >= 0 && *value <= most)
		return 0;
	keel_buffer_printf(error, "%s must be 0 to %lld, not '%.40s'", name, most, text);
	return -EINVAL;
}

static int map_flag_parse(const char *name, const char *text, uint8_t flag, struct osnc_nat64_map_rule *rule,
			  struct keel_buffer *error)
{
	long long value;

	if (!text_parse_flag(text, &value) && map_number_parse(name, text, 1, &value, error))
		return -EINVAL;
	rule->flags = value ? rule->flags | flag : rule->flags & ~flag;
	return 0;
}

int map_end_user_parse(const char *text, struct osnc_nat64_map_rule *rule, struct keel_buffer *error)
{
	struct prefix6 prefix;

	if (prefix6_parse(text, &prefix, error))
		return -EINVAL;
	if (!prefix.length) {
		keel_buffer_puts(error, "end-user-prefix must not be ::/0");
		return -EINVAL;
	}
	memcpy(rule->end_user, &prefix.address, sizeof(rule->end_user));
	rule->end_user_length = prefix.length;
	return 0;
}

static int map_option_parse(const char *word, struct osnc_nat64_map_rule *rule, struct keel_buffer *error)
{
	const char *text;
	long long value = 0;
	int ret = -EINVAL;

	if ((text = text_value(word, "psid-offset"))) {
		ret = map_number_parse("psid-offset", text, 15, &value, error);
		rule->psid_offset = value;
	} else if ((text = text_value(word, "psid-length"))) {
		ret = map_number_parse("psid-length", text, 16, &value, error);
		rule->psid_length = value;
	} else if ((text = text_value(word, "psid"))) {
		ret = map_number_parse("psid", text, UINT16_MAX, &value, error);
		rule->psid = value;
	} else if ((text = text_value(word, "end-user-prefix"))) {
		ret = map_end_user_parse(text, rule, error);
	} else if ((text = text_value(word, "mesh"))) {
		ret = map_flag_parse("mesh", text, OSNC_NAT64_MAP_F_MESH, rule, error);
	} else if ((text = text_value(word, "pack-ports"))) {
		ret = map_flag_parse("pack-ports", text, OSNC_NAT64_MAP_F_PACK_PORTS, rule, error);
	} else {
		keel_buffer_printf(error,
				   "invalid option '%.40s': use psid-offset=, psid-length=, psid=, end-user-prefix=, "
				   "mesh= or pack-ports=",
				   word);
	}
	return ret;
}

int map_rule_parse(char **words, int count, struct osnc_nat64_map_rule *rule, struct keel_buffer *error)
{
	struct osnc_nat64_map_rule parsed = { .psid_offset = MAP_DEFAULT_PSID_OFFSET };
	struct prefix4 v4;
	struct prefix6 v6;
	long long ea_length;

	if (prefix6_parse(words[0], &v6, error) || prefix4_parse(words[1], &v4, error) ||
	    map_number_parse("the number of EA bits", words[2], 48, &ea_length, error))
		return -EINVAL;
	memcpy(parsed.prefix6, &v6.address, sizeof(parsed.prefix6));
	parsed.length6 = v6.length;
	parsed.prefix4 = v4.address.s_addr;
	parsed.length4 = v4.length;
	parsed.ea_length = ea_length;
	for (int i = 3; i < count; i++)
		if (map_option_parse(words[i], &parsed, error))
			return -EINVAL;
	*rule = parsed;
	return 0;
}

void map_rule_show(const struct osnc_nat64_map_rule *rule, struct keel_buffer *out)
{
	char v4[PREFIX_TEXT], v6[PREFIX_TEXT];

	keel_buffer_printf(out, "%s %s %u", prefix6_show(rule->prefix6, rule->length6, v6),
			   prefix4_show(&rule->prefix4, rule->length4, v4), rule->ea_length);
	if (rule->psid_offset != MAP_DEFAULT_PSID_OFFSET)
		keel_buffer_printf(out, " psid-offset=%u", rule->psid_offset);
	if (rule->psid_length)
		keel_buffer_printf(out, " psid-length=%u psid=%u", rule->psid_length, rule->psid);
	if (rule->end_user_length)
		keel_buffer_printf(out, " end-user-prefix=%s", prefix6_show(rule->end_user, rule->end_user_length, v6));
	if (rule->flags & OSNC_NAT64_MAP_F_MESH)
		keel_buffer_puts(out, " mesh=1");
	if (rule->flags & OSNC_NAT64_MAP_F_PACK_PORTS)
		keel_buffer_puts(out, " pack-ports=1");
}

void map_rule_state(const char *instance, const struct osnc_nat64_map_rule *rule, struct keel_buffer *out)
{
	keel_buffer_printf(out, "map %s ", instance);
	map_rule_show(rule, out);
	keel_buffer_putc(out, '\n');
}

struct osnc_nat64_map_edge map_edge_of(const struct osnc_nat64_map_rule *basic)
{
	const int psid_bits = basic->length4 + basic->ea_length - 32; /* negative: the edge has an IPv4 prefix */
	struct osnc_nat64_map_edge edge = { .length4 = 32, .psid = basic->psid, .psid_length = basic->psid_length };
	uint64_t half[2], bits = 0;
	uint32_t address;

	memcpy(half, basic->end_user, sizeof(half));
	if (basic->ea_length && basic->length6 < 64)
		bits = be64toh(half[0]) << basic->length6 >> (64 - basic->ea_length);
	if (psid_bits > 0) {
		edge.psid_length = psid_bits;
		edge.psid = bits & ((UINT64_C(1) << psid_bits) - 1);
		bits >>= psid_bits;
	} else {
		edge.length4 += psid_bits;
		bits <<= -psid_bits;
	}
	address = ntohl(basic->prefix4) | (uint32_t)bits;
	edge.address4 = htonl(address);
	half[1] = htobe64((uint64_t)address << 16 | edge.psid);
	memcpy(edge.address6, half, sizeof(half));
	return edge;
}

void map_edge_state_routes(const char *device, const struct osnc_nat64_map_rule *basic, struct keel_buffer *out)
{
	struct osnc_nat64_map_edge edge = map_edge_of(basic);
	/* Each address of an IPv4 prefix has its own MAP address. */
	const uint8_t length = edge.length4 < 32 ? MAP_IPV4_OFFSET + edge.length4 : 128;
	char text[PREFIX_TEXT];

	keel_buffer_printf(out, "route %s 0.0.0.0/0\nroute %s %s\n", device, device,
			   prefix6_show(edge.address6, length, text));
}

struct map_ports map_ports_of(const struct osnc_nat64_map_rule *rule, const struct osnc_nat64_map_edge *edge)
{
	struct map_ports ports = { .size = 1U << 16, .ranges = 1 };

	if (!edge->psid_length)
		return ports;
	ports.size = 1U << (16 - rule->psid_offset - edge->psid_length);
	ports.first = edge->psid * ports.size;
	if (!rule->psid_offset)
		return ports;
	ports.step = 1U << (16 - rule->psid_offset);
	ports.first += ports.step;
	ports.ranges = (1U << rule->psid_offset) - 1;
	if (rule->flags & OSNC_NAT64_MAP_F_PACK_PORTS)
		ports.first_packed = OSNC_NAT64_MAP_FIRST_PACKED_PORT;
	return ports;
}
