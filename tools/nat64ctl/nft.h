/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The namespace's IPv4 source NAT rules and IPv6 firewall, read from nftables (which also holds the rules of iptables-nft). */
#ifndef NAT64CTL_NFT_H
#define NAT64CTL_NFT_H

#include <net/if.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tools/nat64ctl/prefix.h"

#define NFT_SNAT_MAX 256

struct nl_msg;
struct nlattr;

/* Calls parse for each object of an NFT_MSG_GET* command. Calls nothing if nftables cannot be read. */
void nft_dump(int command, int (*parse)(struct nl_msg *message, void *arg), void *arg);
/* An attribute within nest, or NULL. In this and the next two, the first argument may be NULL. */
struct nlattr *nft_find(const struct nlattr *nest, int type);
/* A big-endian attribute within nest, or UINT32_MAX. */
uint32_t nft_get_u32(const struct nlattr *nest, int type);
/* The data of an expression of this kind, or NULL. */
const struct nlattr *nft_expression_data(const struct nlattr *expression, const char *kind);
/* Whether the expression can end a packet's passage through its chain without dropping it. */
bool nft_expression_may_accept(const struct nlattr *expression);
/* Whether three consecutive expressions are "ct state" with a list that lacks "new". */
bool nft_state_excludes_new(const struct nlattr *load, const struct nlattr *bitwise, const struct nlattr *cmp);
/* The name of a table's family, an NFPROTO_*. */
const char *nft_family_name(uint8_t family);

struct nft_snat {
	char device[IF_NAMESIZE]; /* output interface that the rule matches; empty: any */
	bool device_is_prefix;
	uint8_t protocol;     /* the only one that the rule matches; 0: any, or a set */
	uint32_t address;     /* SNAT address in host order; 0: masquerade */
	uint16_t first, last; /* ports that the rule assigns; first is 0 if it names none */
};

/* Fills rules in ruleset order and returns their number. Returns 0 if nftables cannot be read. */
size_t nft_snat_list(struct nft_snat rules[NFT_SNAT_MAX]);

bool nft_snat_matches_device(const struct nft_snat *rule, const char *device);

/* What the ip6 and inet tables do to forwarded packets. */
struct nft_forward {
	bool drops;          /* a forward chain has the policy drop */
	bool assigns_helper; /* a rule assigns a conntrack helper */
	bool reads_mark;     /* a rule looks at the packet's mark */
	bool checks_source;  /* a rule looks up the route back to the source */
};

/* All false if nftables cannot be read. */
struct nft_forward nft_forward_read(void);

/*
 * Whether a forward chain with the policy drop has no rule that could admit a new IPv6 connection to destination.
 * If so, appends "FAMILY TABLE CHAIN" to name, which must be empty. A match that is not understood counts as true.
 */
bool nft_forward_blocks(const struct prefix6 *destination, struct keel_buffer *name);

#endif
