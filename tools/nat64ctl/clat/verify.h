/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Finds out whether the network passes the CLAT's IPv6 address. Two probes expire at the first router: one through the
 * CLAT and one from the host's own address. core/reach.c compares the answers.
 */
#ifndef NAT64CTL_CLAT_VERIFY_H
#define NAT64CTL_CLAT_VERIFY_H

#include "tools/nat64ctl/clat/path.h"

/* Zero it, and set the descriptors to -1. They report POLLERR when an answer has arrived. */
struct clat_verify {
	int through_clat, from_host;
	bool started;
	uint64_t received; /* packets that the instance had translated to IPv4 at the start */
	struct clat_reach reach;
};

/* Starts or continues the verification of the path, whose address must be ready. Returns the result so far. */
enum clat_reach_result clat_verify_step(struct clat_verify *verify, struct clat_path *path,
					const struct clat_prefix *prefix);
/* Closes the sockets; the next step starts afresh. */
void clat_verify_reset(struct clat_verify *verify);

#endif
