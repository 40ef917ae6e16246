/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The sockets of prefix discovery: router solicitations and advertisements, and DNS queries through c-ares. */
#ifndef NAT64CTL_CLAT_PROBE_H
#define NAT64CTL_CLAT_PROBE_H

#include <poll.h>

#include "tools/lib/keel/buffer.h"
#include "tools/nat64ctl/clat/core/clat.h"

#define CLAT_PROBE_FDS_MAX 17

struct clat_probe {
	const char *uplink;
	unsigned link; /* its index */
	int icmp;
	struct ares_channeldata *resolver; /* exists during a query, so that each query rereads resolv.conf */
	struct clat_discovery discovery;
};

/* Milliseconds, including suspend: lifetimes run out meanwhile. */
uint64_t clat_now(void);

/* Returns 0, or -errno with error. Call exit even if init fails. */
int clat_probe_init(struct clat_probe *probe, const char *uplink, struct keel_buffer *error);
void clat_probe_exit(struct clat_probe *probe);
/* Forgets what was learned, and continues on the device with this index; 0 for none. */
void clat_probe_reset(struct clat_probe *probe, unsigned link);
/* Sends the solicitation and the query if they are due. */
void clat_probe_send(struct clat_probe *probe);
/* Fills fds for poll() and returns their number. Lowers *deadline to the timeout of a running query. */
size_t clat_probe_fds(const struct clat_probe *probe, struct pollfd fds[CLAT_PROBE_FDS_MAX], uint64_t *deadline);
void clat_probe_receive(struct clat_probe *probe, const struct pollfd *fds, size_t count);

#endif
