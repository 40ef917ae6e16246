/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Creates an nftables table with one chain and one rule, in one transaction. */
#ifndef NAT64CTL_CLAT_NFTABLES_H
#define NAT64CTL_CLAT_NFTABLES_H

#include <netlink/attr.h>
#include <netlink/msg.h>

struct clat_nft_table {
	uint8_t family; /* NFPROTO_* */
	uint32_t flags; /* NFT_TABLE_F_* */
	const char *name, *chain;
	/* Each adds attributes and returns 0 on success. put_chain may be NULL. */
	int (*put_chain)(struct nl_msg *message);
	int (*put_expressions)(struct nl_msg *message, const void *context);
	const void *context;
};

/* netfilter is a NETLINK_NETFILTER socket. Returns 0 or -errno. */
int clat_nft_create(int netfilter, const struct clat_nft_table *table);

/* An expression that is being written: its attributes go between begin and end. Both return 0 on success. */
struct clat_nft_expression {
	struct nlattr *element, *data;
};

int clat_nft_expression_begin(struct nl_msg *message, const char *name, struct clat_nft_expression *expression);
int clat_nft_expression_end(struct nl_msg *message, const struct clat_nft_expression *expression);

#endif
