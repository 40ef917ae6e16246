/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A summary of each nftables rule that can see IPv4 packets, for telling which ones translated packets miss. */
#ifndef NAT64CTL_NFT_RULES4_H
#define NAT64CTL_NFT_RULES4_H

#include <linux/netfilter/nf_tables.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "tools/lib/keel/buffer.h"

enum nft_action {
	NFT_ACTION_NONE, /* counts or logs */
	NFT_ACTION_ACCEPT,
	NFT_ACTION_DROP, /* or rejects, or queues */
	NFT_ACTION_JUMP, /* or has a verdict map */
	NFT_ACTION_MARK,
	NFT_ACTION_DNAT,
	NFT_ACTION_SNAT,
	NFT_ACTION_FWD, /* to another device, such as an ifb */
};

/* In nft_rule4.hooks, beside the IP hooks. */
#define NFT_HOOK_INGRESS (1U << NF_INET_INGRESS)
/* Sees only the frames on a link: egress, a bridge's chain, or ingress on a device below another. */
#define NFT_HOOK_LINK (NFT_HOOK_INGRESS << 1)

/* A rule's match on one address of the IPv4 header. */
struct nft_match4 {
	bool is_present;
	bool is_read;       /* its addresses are known */
	bool names_address; /* it has one of the caller's addresses, even if it is negated */
	bool negated;
};

struct nft_rule4 {
	char table[NFT_NAME_MAXLEN], chain[NFT_NAME_MAXLEN];
	char target[NFT_NAME_MAXLEN]; /* of a jump, or empty */
	uint64_t handle;              /* 0: this stands for a base chain, and action is its policy */
	unsigned hooks;               /* 1 << NF_INET_*, for each hook that may reach the rule */
	enum nft_action action;
	uint8_t family;
	bool only_ipv4;
	bool checks_path;   /* it is a reverse path filter */
	bool may_admit;     /* it may accept the first packet of a host's connection, if the addresses match */
	bool misses_uplink; /* it matches another output interface */
	struct nft_match4 source, destination;
};

/* Appends the chains and rules to an array of struct nft_rule4. addresses are in host order. uplink may be empty. */
void nft_rules4_read(struct keel_buffer *rules, const uint32_t *addresses, size_t count, const char *uplink);

#endif
