// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * MAP-T with any rule that the table accepts. A packet that a border relay sends to a customer is accepted by that
 * customer's edge, whose answer gets the original address and port back; with one bit of its source changed, the answer
 * is refused or no longer has them.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <asm/byteorder.h>

#include "kmod/nat64/core/mapt.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct input {
	uint8_t length6, length4, ea_length, psid_offset, psid_length, packed, flipped_bit;
	uint16_t psid, port;
	uint32_t address;
	uint64_t prefix6;
};

union table {
	struct nat64_mapt table;
	char memory[sizeof(struct nat64_mapt) + sizeof(struct nat64_mapt_slot)];
};

static void require(int holds)
{
	if (!holds)
		abort();
}

/* The packet that map describes, in the other family; or the answer to it. */
static struct nat64_flow flow_of(const struct nat64_map_half *map, int answer)
{
	return (struct nat64_flow){ .outer = { .upper = NAT64_UDP,
					       .protocol = 17,
					       .source = answer ? map->destination : map->source,
					       .destination = answer ? map->source : map->destination,
					       .source_port = answer ? map->destination_port : map->source_port,
					       .destination_port = answer ? map->source_port
									  : map->destination_port } };
}

static struct nat64_mapt_rule rule_of(const struct input *input)
{
	struct nat64_mapt_rule rule = { .length6 = input->length6 % 66,
					.length4 = input->length4 % 34,
					.ea_length = input->ea_length % 50,
					.psid_offset = input->psid_offset % 18,
					.psid_length = input->psid_length % 18 };

	/* Random host bits would make nearly every rule invalid. */
	if (rule.length6 && rule.length6 <= 64)
		rule.prefix6 = input->prefix6 & UINT64_MAX << (64 - rule.length6);
	if (rule.length4 && rule.length4 <= 32)
		rule.prefix4 = input->address & UINT32_MAX << (32 - rule.length4);
	rule.psid = input->psid % (1U << rule.psid_length);
	return rule;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	union table relay_table = { 0 }, edge_table = { 0 };
	struct nat64_config relay = { .pool6 = { { { __cpu_to_be32(0x20010db8) } }, 64 }, .mapt = &relay_table.table },
			    edge;
	struct nat64_map_half sent = { .source.v4 = __cpu_to_be32(0x0a020304), .source_port = 1 };
	struct nat64_mapt_edge customer;
	struct nat64_mapt_rule rule;
	struct input input = { 0 };
	struct nat64_flow flow;
	struct nat64_map map;

	if (size)
		memcpy(&input, data, size < sizeof(input) ? size : sizeof(input));
	rule = rule_of(&input);
	if (nat64_mapt_add(&relay_table.table, &rule) ||
	    !nat64_mapt_edge_of_port(&relay_table.table, input.address, input.port, &customer))
		return 0;
	rule.end_user = customer.prefix6;
	rule.end_user_length = rule.length6 + rule.ea_length;
	rule.packed = input.packed & 1;
	require(!nat64_mapt_add(&edge_table.table, &rule));
	edge = relay;
	edge.mapt = &edge_table.table;

	sent.destination.v4 = __cpu_to_be32(input.address);
	sent.destination_port = __cpu_to_be16(input.port);
	flow = flow_of(&sent, 0);
	require(nat64_mapt_46(&relay, &flow, &map) == NAT64_OK);
	flow = flow_of(&map.outer, 0);
	require(nat64_mapt_64(&edge, &flow, 0, &map) == NAT64_OK && map.outer.destination.v4 == sent.destination.v4);
	flow = flow_of(&map.outer, 1);
	require(nat64_mapt_46(&edge, &flow, &map) == NAT64_OK);
	flow = flow_of(&map.outer, 0);
	require(nat64_mapt_64(&relay, &flow, 0, &map) == NAT64_OK);
	require(map.outer.source.v4 == sent.destination.v4 && map.outer.source_port == sent.destination_port);

	flow.outer.source.v6.word[input.flipped_bit / 32 % 4] ^= 1U << input.flipped_bit % 32;
	require(nat64_mapt_64(&relay, &flow, 0, &map) != NAT64_OK || map.outer.source.v4 != sent.destination.v4);
	return 0;
}
