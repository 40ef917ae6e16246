/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the reverse path filters in nftables that no forwarded TCP or UDP packet can avoid. */
#ifndef NAT64CTL_NFT_PATH_H
#define NAT64CTL_NFT_PATH_H

#include <stdint.h>

enum nft_path_filter {
	NFT_PATH_NONE,   /* or one with conditions or exemptions */
	NFT_PATH_LOOSE,  /* the source needs a route */
	NFT_PATH_STRICT, /* the source needs a route through the input interface */
};

/* The strictest one in a prerouting or forward chain, for NFPROTO_IPV4 or NFPROTO_IPV6. */
enum nft_path_filter nft_path_filter_find(uint8_t family);

#endif
