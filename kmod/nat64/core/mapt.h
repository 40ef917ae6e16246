/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * MAP-T (RFC 7599): the mapping rules of RFC 7597 5, and the addresses that they give a packet. An instance's pool6 is
 * its default mapping rule. A table that has a rule with an end-user prefix is that of a customer edge (CE), and that
 * rule is its basic mapping rule; any other table is that of a border relay (BR).
 *
 * Numbers are in host order. An IPv6 prefix is its first 64 bits.
 */
#ifndef OSNC_NAT64_CORE_MAPT_H
#define OSNC_NAT64_CORE_MAPT_H

#include "kmod/nat64/core/core.h"

#define NAT64_MAPT_RULES_MAX 4096
#define NAT64_MAPT_FIRST_PACKED_PORT 1024

struct nat64_mapt_rule {
	__u64 prefix6;
	__u64 end_user;
	__u32 prefix4;
	__u16 psid; /* provisioned, if the EA bits end with the IPv4 address */
	__u8 psid_length;
	__u8 psid_offset;
	__u8 length6, length4, ea_length;
	__u8 end_user_length; /* 0: none */
	__u8 mesh;            /* the basic mapping rule is a forwarding rule too */
	__u8 packed;          /* the CE's IPv4 side sees its port set as one range */
};

/* What a rule gives one CE. */
struct nat64_mapt_edge {
	__u64 prefix6;  /* the rule's, with the EA bits */
	__u32 address4; /* the first, if length4 is less than 32 */
	__u16 psid;
	__u8 length4, psid_length;
	const struct nat64_mapt_rule *rule;
};

/* A rule's prefix in one family. Sorted by first key, a containing range before those that it contains. */
struct nat64_mapt_range {
	__u64 first, last;
	__u16 rule;
	__u16 parent; /* 1 + the index of the nearest range that contains this one; 0: none */
};

enum nat64_mapt_family { NAT64_MAPT_V4, NAT64_MAPT_V6, NAT64_MAPT_FAMILIES };

/* The rules stay in the order of their addition; the ranges of a slot belong to any rule. */
struct nat64_mapt_slot {
	struct nat64_mapt_rule rule;
	__u8 psid_bits;    /* from the EA bits or provisioned; 0: the addresses are not shared */
	__u8 ea_psid_bits; /* those among the EA bits */
	__u8 host_bits;    /* of a CE's IPv4 prefix */
	struct nat64_mapt_range range[NAT64_MAPT_FAMILIES];
};

/* Holds no pointers. All zeros is an empty table. */
struct nat64_mapt {
	__u32 count;
	__u32 basic; /* 1 + the index of the basic mapping rule; 0: a BR */
	struct nat64_mapt_slot slot[];
};

/* ---- The table: mapt_rule.c ---- */

/* Adds the rule; the table must have memory for one more slot. Returns NULL, or the reason for refusing it. */
const char *nat64_mapt_add(struct nat64_mapt *table, const struct nat64_mapt_rule *given);
/* Each returns 1 and the CE that has this IPv4 address and port, or whose prefix contains these bits; or 0. */
int nat64_mapt_edge_of_port(const struct nat64_mapt *table, __u32 address, __u16 port, struct nat64_mapt_edge *edge);
int nat64_mapt_edge_of_prefix(const struct nat64_mapt *table, __u64 prefix, struct nat64_mapt_edge *edge);
/* What the table's basic mapping rule gives its own CE. */
void nat64_mapt_edge_own(const struct nat64_mapt *table, struct nat64_mapt_edge *edge);
/* The MAP IPv6 address (RFC 7599 6). */
void nat64_mapt_edge_address(const struct nat64_mapt_edge *edge, struct nat64_in6 *address);

/* ---- Packets: mapt.c. config->mapt is set. These have the contracts of their namesakes in core.h. ---- */

int nat64_mapt_covers_4(const struct nat64_config *config, __be32 destination);
int nat64_mapt_covers_6(const struct nat64_config *config, const struct nat64_in6 *destination);
enum nat64_verdict nat64_mapt_46(const struct nat64_config *config, const struct nat64_flow *flow,
				 struct nat64_map *map);
enum nat64_verdict nat64_mapt_64(const struct nat64_config *config, const struct nat64_flow *flow, __u32 error_hash,
				 struct nat64_map *map);

/* 1 if the table is a CE's, and the address is one of that CE's own. */
int nat64_mapt_is_own_4(const struct nat64_mapt *table, __be32 address);
/* 1 if this fragment cannot be translated without the ports or the length of its whole datagram (RFC 7599 10.2). */
int nat64_mapt_needs_datagram(const struct nat64_config *config, const struct nat64_flow *flow);

#endif
