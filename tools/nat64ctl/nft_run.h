/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Changes of the source NAT, through nft(8). */
#ifndef NAT64CTL_NFT_RUN_H
#define NAT64CTL_NFT_RUN_H

#include "tools/lib/keel/buffer.h"

/* option is "-f" before a file, or "--" before commands. Returns 0, or -errno with error. */
int nft_run(const char *option, const char *operand, struct keel_buffer *error);

#endif
